using System.CommandLine;
using Store.Agent.Restore;
using Store.Agent.Targets;
using Store.Protocol;
using Store.Storage;
using static Store.Commands.CommandOptions;

namespace Store.Commands.Snapshots;

/// <summary>The snapshot that a restore begins with: a file here, or one that is brought here from a URL or a
/// bucket.</summary>
/// <param name="name">What the user called it.</param>
/// <param name="scratch">Contains the download; null for a local file.</param>
sealed class SnapshotFile(string name, string path, RestoreScratch? scratch) : IDisposable
{
    public static readonly Argument<string?> Source = new("FILE")
    {
        Description =
            "A file from `etcdctl snapshot save`: a path, an HTTP(S) URL, s3://BUCKET/FILE or azblob://CONTAINER/FILE.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    static readonly Option<string> Authorization = Value(
            "--http-authorization-file",
            "FILE",
            "With a URL: contains the value of the Authorization header."
        ),
        CaFile = Value("--http-cacert", "FILE", "With a URL: CA certificates that verify the server.");

    static readonly Option<bool> PublicHostsOnly = Switch(
        "--public-hosts-only",
        "With a URL: reject addresses of this machine and of private networks."
    );

    public static readonly IReadOnlyList<Option> DownloadOptions = [Authorization, CaFile, PublicHostsOnly];

    /// <exception cref="ConfigurationException">Flags do not fit together.</exception>
    /// <exception cref="BackupException">It cannot be had, or does not fit onto the disk.</exception>
    public static async Task<SnapshotFile> FetchAsync(ParseResult parsed, string dataDirectory)
    {
        var from = parsed.GetValue(Source)
            ?? throw new ConfigurationException("name the file; see store snapshot restore --help");
        var url =
            Uri.TryCreate(from, UriKind.Absolute, out var uri) && from.Contains("://", StringComparison.Ordinal)
                ? uri
                : null;
        var unfit =
            url is null ? [.. DownloadOptions, RestoreScratch.Parent, .. ObjectStoreOptions.All]
            : url.Scheme is "http" or "https" ? ObjectStoreOptions.All
            : DownloadOptions;
        if (unfit.FirstOrDefault(parsed.IsGiven) is { } stray)
            throw new ConfigurationException($"{stray.Name} does not go with the file {from}");
        if (url is null)
        {
            if (File.Exists(from))
                RestoreSpace.Require(dataDirectory, scratch: null, new FileInfo(from).Length);
            return new(from, from, scratch: null);
        }

        var scratch = new RestoreScratch(parsed, dataDirectory);
        var path = Path.Combine(scratch.Folder, "snapshot.download");
        var file = new SnapshotFile(from.Split('?')[0], path, scratch);
        try
        {
            var download = new SnapshotDownload(path, bytes =>
                RestoreSpace.Require(dataDirectory, scratch.Folder, bytes)
            );
            await SaveAsync(download, parsed, url);
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    static Task SaveAsync(SnapshotDownload download, ParseResult parsed, Uri url)
    {
        if (url.Scheme is "http" or "https")
            return download.SaveAsync(
                url,
                new UrlOptions(
                    parsed.GetValue(Authorization),
                    parsed.GetValue(CaFile),
                    parsed.GetValue(PublicHostsOnly)
                ),
                CancellationToken.None
            );
        if (ObjectStoreOptions.Read(parsed, "the file", url.OriginalString) is not LocationOptions.Server place)
            throw new ConfigurationException($"the file {url.OriginalString} is on this machine: give its path");
        var at = place.Prefix.LastIndexOf('/');
        var folder = place with { Prefix = at < 0 ? "" : place.Prefix[..at] };
        return download.SaveAsync(folder, place.Prefix[(at + 1)..], CancellationToken.None);
    }

    /// <exception cref="StorageException">It is no snapshot, or a damaged one.</exception>
    public SnapshotArchive Open(HashCheck check)
    {
        try
        {
            return SnapshotArchive.Open(path, check);
        }
        catch (StorageException e) when (scratch is not null)
        {
            // People know it by where it lies.
            throw new StorageException(e.Message.Replace(path, name, StringComparison.Ordinal), e);
        }
    }

    public void Dispose()
    {
        if (scratch is null)
            return;
        File.Delete(path);
        scratch.Dispose();
    }
}
