using Store.Agent.Scratch;
using Store.Client;
using Store.Protocol.Replication;
using Store.Replication.Following;

namespace Store.Replication.Sources;

/// <summary>
/// The private directory of one open source. It holds the source's downloads, and the credentials from the replicated
/// state as files, so that a source reads them in the same way as those from <c>--standby-credentials-dir</c>.
/// </summary>
public sealed class SourceDirectory : IDisposable
{
    readonly string root;

    /// <param name="parent">The directory in which to create this one.</param>
    /// <param name="credentials">An existing directory of credentials, or <c>null</c> to use the source's.</param>
    public SourceDirectory(string parent, Source source, string? credentials)
    {
        root = Path.Combine(parent, Guid.NewGuid().ToString("n"));
        Scratch = Path.Combine(root, "scratch");
        Credentials = credentials ?? Path.Combine(root, "credentials");
        PrivateFile.CreateDirectory(Scratch);
        if (credentials is not null)
            return;
        PrivateFile.CreateDirectory(Credentials);
        foreach (var (name, content) in source.Files)
        {
            using var file = PrivateFile.Create(Path.Combine(Credentials, Path.GetFileName(name)), bufferSize: 0);
            content.WriteTo(file);
        }
    }

    public string Scratch { get; }

    public string Credentials { get; }

    /// <summary>Returns the path of a credential, or <c>null</c> if it was not provided.</summary>
    public string? Find(string name) => Path.Combine(Credentials, name) is var path && File.Exists(path) ? path : null;

    /// <summary>
    /// Returns the settings from ca.crt, tls.crt, tls.key, username and password. The user defaults to root.
    /// </summary>
    /// <exception cref="ReplicationException">A certificate has no key, or a key has no certificate.</exception>
    public MemberOptions MemberAt(Uri url)
    {
        var cert = Find("tls.crt");
        var key = Find("tls.key");
        var password = Find("password");
        if (cert is null != key is null)
            throw new ReplicationException(
                ProblemReason.AccessDenied,
                "the source's credentials have only one of tls.crt and tls.key; provide both or neither"
            );
        var user = Find("username") is { } file ? File.ReadAllText(file).Trim() : "root";
        return new MemberOptions(url)
        {
            CAFile = Find("ca.crt"),
            CertFile = cert,
            KeyFile = key,
            User = password is null ? null : user,
            PasswordFile = password,
        };
    }

    public void Dispose()
    {
        if (Directory.Exists(root))
            Directory.Delete(root, recursive: true);
    }
}
