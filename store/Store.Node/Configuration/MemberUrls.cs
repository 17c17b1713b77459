using System.Net;
using Store.Net;
using Store.Protocol;

namespace Store.Node.Configuration;

/// <summary>The syntax of peer and client URLs, whether they come from flags, clients or other members.</summary>
public static class MemberUrls
{
    public static bool AreValid(IReadOnlyCollection<string> urls) =>
        urls.Count > 0 && Normalize(urls).All(url => Validate(url, "the request") is null);

    /// <summary>In order, as the flags of the member give them. Like those they may have blanks around them, and IPv4
    /// addresses brackets.</summary>
    public static IEnumerable<string> Normalize(IEnumerable<string> urls) =>
        urls.Select(url => WithoutBrackets(url.Trim())).Order(StringComparer.Ordinal);

    /// <summary>Go takes [10.0.0.1] for 10.0.0.1. Manifests that serve both families write https://[$(POD_IP)]:2379, as
    /// Cilium's does.</summary>
    public static string WithoutBrackets(string url) =>
        url.Split('[', ']') is [("http://" or "https://") and var scheme, var host, var port]
        && !host.Contains(':')
        && IPAddress.TryParse(host, out _)
            ? scheme + host + port
            : url;

    /// <summary>Null for a URL that a member can be reached at, and be started with.</summary>
    /// <param name="source">Where it was given.</param>
    public static string? Validate(string text, string source)
    {
        // Uri would escape them, but the text itself is stored, for example as a line of the file "peers".
        if (text.Any(char.IsControl))
            return $"'{ControlCharacters.Escape(text)}' in {source} contains a control character";
        if (UnixSockets.IsUnix(text))
            return UnixSockets.PathBytesOf(text) switch
            {
                > UnixSockets.PathBytesMax => $"the path of {text} in {source} is too long: that of a socket has at"
                    + $" most {UnixSockets.PathBytesMax} bytes",
                > 0 when Uri.TryCreate(text, UriKind.Absolute, out _) => null,
                _ => $"'{text}' in {source} is not a URL such as unix:///run/store.sock",
            };
        if (!Uri.TryCreate(text, UriKind.Absolute, out var uri) || uri.Scheme is not ("http" or "https"))
            return $"'{text}' in {source} is not a URL such as http://10.0.0.1:2379";
        if (!text.AsSpan(uri.Scheme.Length + "://".Length).TrimEnd('/').EndsWith($":{uri.Port}"))
            return $"URL address does not have the form \"host:port\": {text} in {source}";
        return uri.AbsolutePath != "/" || text.EndsWith('/')
            ? $"URL must not contain a path: {text} in {source}"
            : null;
    }
}
