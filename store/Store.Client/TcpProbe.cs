using System.Net.Sockets;

namespace Store.Client;

/// <summary>Checks whether a URL accepts TCP connections.</summary>
public static class TcpProbe
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public static bool Accepts(string url)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out var address) || address.Host.Length == 0)
            return false;
        using var client = new TcpClient();
        try
        {
            return client.ConnectAsync(address.Host, address.Port).Wait(Timeout);
        }
        catch (AggregateException)
        {
            return false;
        }
    }
}
