using System.Text.RegularExpressions;
using Store.Agent;
using Store.Client;
using Store.Protocol.Replication;
using Store.Replication.Following;

namespace Store.Replication.Sources;

/// <summary>The source that a member's flags specify.</summary>
/// <param name="CredentialsDirectory">The directory of the source's credentials, or <c>null</c>.</param>
public sealed record StandbyOptions(Source Source, string? CredentialsDirectory);

/// <summary>An open source together with its files.</summary>
public sealed record OpenSource(IChangeSource Source, SourceDirectory Directory) : IDisposable
{
    public void Dispose()
    {
        Source.Dispose();
        Directory.Dispose();
    }
}

/// <summary>Opens the source of a link.</summary>
/// <param name="directory">A directory for temporary files that belongs to this factory.</param>
/// <param name="flags">The source from this member's flags, which takes precedence over the cluster's link.</param>
public sealed partial class SourceFactory(string directory, StandbyOptions? flags)
{
    public StandbyOptions? Flags => flags;

    /// <summary>Validates a source. Returns the error message, or <c>null</c> if the source is valid.</summary>
    /// <param name="isMove">Whether the target is a tenant.</param>
    public static string? Validate(Source? source, bool isMove)
    {
        if (source is not { Urls.Count: > 0 })
            return "the source has no URLs; specify the client URLs of its members";
        if (source.Files.Keys.FirstOrDefault(name => !FileName().IsMatch(name)) is { } invalid)
            return $"'{invalid}' is not a valid name for a credential file";
        if (isMove != (source.IsEtcd || source.Tenant.Length > 0) || (source.IsEtcd && source.Tenant.Length > 0))
            return "a tenant's source must be either a tenant or etcd, and a standby's source must be a whole cluster";
        if (!isMove && IsBackupLocation(source))
            return
                source.Endpoint.Length == 0
                || (
                    Uri.TryCreate(source.Endpoint, UriKind.Absolute, out var endpoint)
                    && endpoint.Scheme is "http" or "https"
                )
                ? null
                : $"the object store's endpoint '{source.Endpoint}' is not an HTTP or HTTPS URL";
        return source.Urls.FirstOrDefault(url => !IsClientUrl(url)) is { } other
            ? $"'{other}' is not a client URL such as https://store.example.com:2379"
                + (isMove ? "" : ", or a single backup location such as s3://BUCKET/PREFIX")
            : null;
    }

    /// <summary>Removes the files that a previous process left behind.</summary>
    public void Clean()
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }

    /// <summary>Returns the source that this member uses for a link, or <c>null</c> if none is configured.</summary>
    public Source? SourceOf(uint tenant, Link link) => tenant == 0 && flags is not null ? flags.Source : link.Source;

    /// <exception cref="ReplicationException">The source is unknown, or its credentials cannot be read.</exception>
    public OpenSource Open(Source? source)
    {
        if (source is null)
            throw new ReplicationException(
                ProblemReason.Failed,
                "this member knows no source; start every member with --standby-of, or run 'store standby follow'"
            );
        SourceDirectory? files = null;
        try
        {
            files = new(directory, source, ReferenceEquals(source, flags?.Source) ? flags.CredentialsDirectory : null);
            return new(Create(source, files), files);
        }
        catch (Exception e)
        {
            files?.Dispose();
            if (e is BackupException or ClientException or IOException or UnauthorizedAccessException)
                throw new ReplicationException(ProblemReason.AccessDenied, $"cannot open the source: {e.Message}", e);
            throw;
        }
    }

    static IChangeSource Create(Source source, SourceDirectory files)
    {
        if (IsBackupLocation(source))
            return new BackupSource(BackupLocation.Of(source, files), files.Scratch);
        List<MemberClient> members = [.. source.Urls.Select(url => new MemberClient(files.MemberAt(new(url))))];
        return source.IsEtcd
            ? new EtcdSource(new(members), Path.Combine(files.Scratch, "snapshot.db"), isMigration: false)
            : new ClusterSource(members, source.Tenant);
    }

    public static bool IsBackupLocation(Source source) =>
        source.Urls is [var url]
        && Uri.TryCreate(url, UriKind.Absolute, out var uri)
        && uri.Scheme is "s3" or "azblob" or "file";

    static bool IsClientUrl(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri)
        && uri is { Scheme: "http" or "https", UserInfo: "", PathAndQuery: "/" };

    [GeneratedRegex(@"\A[A-Za-z0-9][A-Za-z0-9._-]{0,63}\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex FileName();
}
