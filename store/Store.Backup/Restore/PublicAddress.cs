using System.Net;
using System.Net.Sockets;

namespace Store.Backup.Restore;

/// <summary>
/// Identifies public Internet addresses, as opposed to loopback, private, cloud-internal and other special-purpose
/// addresses (RFC 6890).
/// </summary>
public static class PublicAddress
{
    static readonly IPNetwork[] SpecialPurposeRanges =
    [
        .. new[]
        {
            "0.0.0.0/8",
            "10.0.0.0/8",
            "100.64.0.0/10",
            "127.0.0.0/8",
            "169.254.0.0/16",
            "172.16.0.0/12",
            "192.0.0.0/24",
            "192.0.2.0/24",
            "192.88.99.0/24",
            "192.168.0.0/16",
            "198.18.0.0/15",
            "198.51.100.0/24",
            "203.0.113.0/24",
            "224.0.0.0/3",
            // IPv6 ranges that embed an IPv4 address or are reserved for documentation.
            "2001::/23",
            "2001:db8::/32",
            "2002::/16",
            "3fff::/20",
        }.Select(text => IPNetwork.Parse(text)),
    ];

    static readonly IPNetwork GlobalUnicast = IPNetwork.Parse("2000::/3");

    public static bool IsPublic(IPAddress address)
    {
        var plain = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
        return (plain.AddressFamily == AddressFamily.InterNetwork || GlobalUnicast.Contains(plain))
            && !SpecialPurposeRanges.Any(network => network.Contains(plain));
    }
}
