using Google.Protobuf;
using Store.Client;
using Store.Protocol.Replication;
using Store.Replication.Following;
using static Store.Protocol.Replication.ReplicationService;

namespace Store.Replication.Sources;

/// <summary>The open source of a move, together with its files.</summary>
public sealed record OpenSource(IChangeSource Source, SourceDirectory? Directory) : IDisposable
{
    public void Dispose()
    {
        Source.Dispose();
        Directory?.Dispose();
    }
}

/// <summary>Opens the sources of links. A source that cannot be opened fails every call with the reason.</summary>
/// <param name="directory">A directory for temporary files that belongs to this factory.</param>
/// <param name="credentials">The member's --replication-credentials-dir, which it has whenever it has sites.</param>
public sealed class SourceFactory(string directory, string? credentials, SiteOptions? sites, ShadowOptions? shadow)
{
    const string Password = "password";
    static readonly string[] FileNames = ["ca.crt", "tls.crt", "tls.key", "username", Password];
    static readonly TimeSpan AuthorizeTimeout = TimeSpan.FromSeconds(5);

    public SiteOptions? Sites => sites;

    /// <summary>The etcd cluster that the member is configured to follow, if any.</summary>
    public ShadowSource? Shadow { get; } = shadow is null ? null : new(shadow, directory, TimeProvider.System);

    /// <summary>Validates the source of a move. Returns the error message, or <c>null</c> if it is valid.</summary>
    public static string? Validate(Source? source, string tenant)
    {
        if (source is not { Urls.Count: > 0 })
            return "the source has no URLs; specify the client URLs of its members";
        if (source.Files.Keys.Except(FileNames).FirstOrDefault() is { } invalid)
            return $"'{invalid}' is not a valid name for a credential file";
        if (tenant.Length == 0 || source.IsEtcd == source.Tenant.Length > 0)
            return "a move needs the name of a tenant, and a source that is either a tenant or etcd";
        if (source.IsEtcd && source.Files.ContainsKey(Password))
            return $"etcd's password must not be stored in the cluster; move it to the file {PasswordFileOf(tenant)} in"
                + " the --replication-credentials-dir of every member";
        return source.Urls.Select(ValidateUrl).FirstOrDefault(error => error is not null);
    }

    /// <summary>Returns an error message unless the text is a client URL.</summary>
    public static string? ValidateUrl(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri)
        && uri is { Scheme: "http" or "https", UserInfo: "", PathAndQuery: "/" }
            ? null
            : $"'{url}' is not a client URL such as https://store.example.com:2379";

    /// <summary>Returns a source as it is stored, with the move's key in place of the password.</summary>
    public static Source ToStored(Source source, string key)
    {
        var stored = source.Clone();
        stored.Files.Remove(Password);
        if (!source.IsEtcd)
            stored.Files[ReplicationKeys.FileName] = ByteString.CopyFromUtf8(key);
        return stored;
    }

    /// <summary>Removes the files that a previous process left behind.</summary>
    public void Clean()
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }

    /// <summary>Returns whether a key is one of those that the sites share.</summary>
    public bool IsSiteKey(ByteString hash)
    {
        try
        {
            return sites is not null && ReplicationKeys.Read(credentials!).Select(ReplicationKeys.Hash).Contains(hash);
        }
        catch (ReplicationException)
        {
            // This member's own calls report the file.
            return false;
        }
    }

    public OtherSites OpenSites() =>
        new((sites?.Others ?? []).ToDictionary(name => name, name => OpenSite(sites!.Urls[name])))
        {
            IsFirstSite = sites is not null && sites.Urls.First().Key == sites.Name,
        };

    internal IChangeSource OpenSite(IEnumerable<string> urls) =>
        TryOpen(() => OpenCluster(urls, credentials!, tenant: "", tenantId: 0));

    /// <param name="tenant">The name of the tenant in this cluster.</param>
    /// <param name="sourceTenant">The ID of the tenant at the source.</param>
    public OpenSource Open(Source source, string tenant, uint sourceTenant)
    {
        SourceDirectory? files = null;
        var opened = TryOpen(() =>
        {
            files = new SourceDirectory(directory, source);
            return source.IsEtcd
                ? OpenEtcd(source, tenant, files)
                : OpenCluster(source.Urls, files.Credentials, source.Tenant, sourceTenant);
        });
        return new OpenSource(opened, files);
    }

    /// <summary>Describes the source of a move with the administrator's credentials.</summary>
    /// <param name="key">The key that the source is to accept from now on, or <c>null</c> to change nothing.</param>
    /// <exception cref="ReplicationException">The source cannot be used.</exception>
    public async Task<SourceInfo> AuthorizeAsync(Source source, string tenant, string? key, CancellationToken canceled)
    {
        if (source.IsEtcd)
        {
            using var etcd = Open(source, tenant, sourceTenant: 0);
            return await etcd.Source.DescribeAsync(new(), canceled);
        }
        var password = source.Files.GetValueOrDefault(Password)?.ToStringUtf8().Trim();
        using var files = Opening(() => new SourceDirectory(directory, ToStored(source, key: "")));
        using var members = new SourceMembers(
            Opening(() =>
                Connect(source.Urls, files.Credentials, member =>
                    member with
                    {
                        User = password is null ? null : UserOf(source),
                        Password = password,
                    }
                )
            )
        );
        var request = new AuthorizeMoveRequest
        {
            Tenant = source.Tenant,
            KeyHash = key is null ? ByteString.Empty : ReplicationKeys.Hash(key),
        };
        return (
            await members.CallAsync(
                (channel, call) =>
                    new ReplicationServiceClient(channel).AuthorizeMoveAsync(request, call).ResponseAsync,
                AuthorizeTimeout,
                expected: null,
                canceled
            )
        )!;
    }

    static string PasswordFileOf(string tenant) => $"{tenant.Replace('/', '_')}.password";

    static string UserOf(Source source) => source.Files.GetValueOrDefault("username")?.ToStringUtf8().Trim() ?? "root";

    static ClusterSource OpenCluster(IEnumerable<string> urls, string files, string tenant, uint tenantId) =>
        new(Connect(urls, files, member => member), tenant, () => ReplicationKeys.Headers(files, tenantId));

    EtcdSource OpenEtcd(Source source, string tenant, SourceDirectory files)
    {
        var password = credentials is null ? null : Path.Combine(credentials, PasswordFileOf(tenant));
        var members = Connect(source.Urls, files.Credentials, member =>
            File.Exists(password) ? member with { User = UserOf(source), PasswordFile = password } : member
        );
        return new EtcdSource(new(members), Path.Combine(files.Scratch, "snapshot.db"), EtcdTarget.Tenant);
    }

    static List<MemberClient> Connect(
        IEnumerable<string> urls,
        string files,
        Func<MemberOptions, MemberOptions> withUser
    ) => [.. urls.Select(url => new MemberClient(withUser(SourceDirectory.MemberAt(url, files))))];

    static IChangeSource TryOpen(Func<IChangeSource> open)
    {
        try
        {
            return Opening(open);
        }
        catch (ReplicationException failure)
        {
            return new UnusableSource(failure);
        }
    }

    internal static T Opening<T>(Func<T> open)
    {
        try
        {
            return open();
        }
        catch (Exception e) when (e is ClientException or IOException or UnauthorizedAccessException)
        {
            throw new ReplicationException(ProblemReason.AccessDenied, $"cannot open the source: {e.Message}", e);
        }
    }
}
