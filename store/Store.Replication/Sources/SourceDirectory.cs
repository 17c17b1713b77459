using Store.Client;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.Storage.Files;

namespace Store.Replication.Sources;

/// <summary>
/// The private directory of one open source. It holds the source's downloads, and the credentials from the replicated
/// state as files, which is the form that the client reads.
/// </summary>
public sealed class SourceDirectory : IDisposable
{
    internal const string EtcdPasswordFile = "etcd-root-password";

    readonly string root;

    /// <param name="parent">The directory in which to create this one.</param>
    public SourceDirectory(string parent, Source source)
    {
        root = Path.Combine(parent, Guid.NewGuid().ToString("n"));
        Scratch = Path.Combine(root, "scratch");
        Credentials = Path.Combine(root, "credentials");
        PrivateFile.CreateDirectory(Scratch);
        PrivateFile.CreateDirectory(Credentials);
        foreach (var (name, content) in source.Files)
        {
            using var file = PrivateFile.Create(Path.Combine(Credentials, Path.GetFileName(name)), bufferSize: 0);
            content.WriteTo(file);
        }
    }

    public string Scratch { get; }

    public string Credentials { get; }

    /// <summary>Returns the settings from ca.crt, tls.crt and tls.key in a directory. All are optional.</summary>
    /// <exception cref="ReplicationException">A certificate has no key, or a key has no certificate.</exception>
    public static MemberOptions MemberAt(string url, string credentials)
    {
        var member = new MemberOptions(new Uri(url))
        {
            CAFile = Find("ca.crt"),
            CertFile = Find("tls.crt"),
            KeyFile = Find("tls.key"),
        };
        return member.CertFile is null == member.KeyFile is null
            ? member
            : throw new ReplicationException(
                ProblemReason.AccessDenied,
                "the source's credentials have only one of tls.crt and tls.key; provide both or neither"
            );

        string? Find(string name) => Path.Combine(credentials, name) is var path && File.Exists(path) ? path : null;
    }

    /// <summary>Returns the settings of <see cref="MemberAt"/>, with etcd-root-password if it exists.</summary>
    internal static MemberOptions EtcdAt(string url, string credentials)
    {
        var member = MemberAt(url, credentials);
        var password = Path.Combine(credentials, EtcdPasswordFile);
        return File.Exists(password) ? member with { User = "root", PasswordFile = password } : member;
    }

    public void Dispose()
    {
        if (Directory.Exists(root))
            Directory.Delete(root, recursive: true);
    }
}
