using System.Net.Sockets;

namespace Store;

/// <summary>Whether somebody listens at a URL.</summary>
static class TcpProbe
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    public static bool AnyAccepts(IEnumerable<string> urls) => urls.Any(Answers);

    static bool Answers(string url)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out var address) || address.Host.Length == 0)
            return false;
        using var client = new TcpClient();
        try
        {
            return client.ConnectAsync(address.Host, address.Port).Wait(Patience);
        }
        catch (AggregateException)
        {
            return false;
        }
    }
}
