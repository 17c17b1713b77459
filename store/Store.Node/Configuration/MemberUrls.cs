using System.Net;
using Store.Net;
using Store.Protocol;

namespace Store.Node.Configuration;

/// <summary>Validates and normalizes peer and client URLs from flags, clients and other members.</summary>
public static class MemberUrls
{
    public static bool AreValid(IReadOnlyCollection<string> urls) =>
        urls.Count > 0 && Normalize(urls).All(url => Validate(url, "the request") is null);

    /// <summary>
    /// Normalizes URLs in the same way as the URLs in a member's flags. The URLs are sorted, and surrounding whitespace
    /// and brackets around IPv4 addresses are removed.
    /// </summary>
    public static IEnumerable<string> Normalize(IEnumerable<string> urls) =>
        urls.Select(url => WithoutBrackets(url.Trim())).Order(StringComparer.Ordinal);

    /// <summary>
    /// Removes the brackets around an IPv4 address. Go accepts [10.0.0.1] as 10.0.0.1, and manifests that support both
    /// IP families, such as Cilium's, use https://[$(POD_IP)]:2379.
    /// </summary>
    public static string WithoutBrackets(string url) =>
        url.Split('[', ']') is [("http://" or "https://") and var scheme, var host, var port]
        && !host.Contains(':')
        && IPAddress.TryParse(host, out _)
            ? scheme + host + port
            : url;

    /// <summary>
    /// Returns an error message, or <c>null</c> if a member can be started with the URL and reached at it.
    /// </summary>
    /// <param name="source">The origin of the URL, for use in the error message.</param>
    public static string? Validate(string text, string source)
    {
        // Reject control characters explicitly. The Uri class would escape them, but the member stores the original
        // text, for example as a line in the "peers" file.
        if (text.Any(char.IsControl))
            return $"'{ControlCharacters.Escape(text)}' in {source} contains a control character";
        if (UnixSockets.IsUnix(text))
            return UnixSockets.PathBytesOf(text) switch
            {
                > UnixSockets.MaxPathBytes =>
                    $"the path of {text} in {source} is too long: a Unix socket path is limited to"
                        + $" {UnixSockets.MaxPathBytes} bytes",
                > 0 when Uri.TryCreate(text, UriKind.Absolute, out _) => null,
                _ => $"'{text}' in {source} is not a valid URL; expected a URL such as unix:///run/store.sock",
            };
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https"))
            return $"'{text}' in {source} is not a valid URL; expected a URL such as http://10.0.0.1:2379";
        if (!text.AsSpan(uri.Scheme.Length + "://".Length).TrimEnd('/').EndsWith($":{uri.Port}"))
            return $"URL address does not have the form \"host:port\": {text} in {source}";
        return uri.AbsolutePath != "/" || text.EndsWith('/')
            ? $"URL must not contain a path: {text} in {source}"
            : null;
    }
}
