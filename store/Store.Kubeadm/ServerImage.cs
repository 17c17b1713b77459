using System.Text.RegularExpressions;
using Store.Protocol;

namespace Store.Kubeadm;

/// <summary>Identifies the program that serves the etcd API.</summary>
enum ServerKind
{
    Etcd,
    StoreCluster,
}

/// <summary>
/// An image in the only form that kubeadm can configure for local etcd: <c>REPOSITORY/etcd:TAG</c>, where the tag is a
/// semantic version.
/// </summary>
sealed partial record ServerImage(string Repository, string Tag)
{
    /// <exception cref="ConfigurationException">kubeadm cannot configure the image.</exception>
    public static ServerImage Parse(string text) =>
        Syntax().Match(text) is { Success: true } match
            ? new(match.Groups["repository"].Value, match.Groups["tag"].Value)
            : throw new ConfigurationException(
                $"kubeadm cannot use the image '{text}'; it must be named REPOSITORY/etcd:TAG, and the tag must be a"
                    + " version such as 3.5.30-0"
            );

    /// <summary>Returns the etcd version from which kubeadm selects the flags for this image.</summary>
    public Version GetVersion() => Version.Parse(Tag.TrimStart('v').Split('-')[0]);

    public override string ToString() => $"{Repository}/etcd:{Tag}";

    [GeneratedRegex(
        @"^(?<repository>[^\s@]+)/etcd:(?<tag>v?[0-9]{1,4}\.[0-9]{1,4}\.[0-9]{1,4}(-[0-9A-Za-z.-]+)?)\z",
        RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking
    )]
    private static partial Regex Syntax();
}
