using System.CommandLine;
using Store.Backup.Restore;
using Store.Backup.Targets;
using Store.Protocol;
using Store.Storage;
using Store.Storage.Import;
using static Store.Cli.Options.CommandOptions;

namespace Store.Backup.Commands;

/// <summary>
/// Represents the snapshot file to restore, which is either local or downloaded from a URL or bucket.
/// </summary>
/// <param name="name">The path or URL that the user specified.</param>
/// <param name="scratch">The directory that contains the download, or <c>null</c> for a local file.</param>
sealed class SnapshotFile(string name, string path, RestoreScratch? scratch) : IDisposable
{
    public static readonly Argument<string?> Source = new("FILE")
    {
        Description =
            "Snapshot saved with `etcdctl snapshot save`: a path, an HTTP(S) URL, s3://BUCKET/FILE,"
            + " azblob://CONTAINER/FILE or gs://BUCKET/FILE.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    static readonly Option<string> Authorization = Value(
            "--http-authorization-file",
            "FILE",
            "File that contains the Authorization header value for an HTTP(S) download."
        ),
        CAFile = Value("--http-cacert", "FILE", "CA bundle used to verify the server for an HTTPS download.");

    static readonly Option<bool> PublicHostsOnly = Switch(
        "--public-hosts-only",
        "Reject HTTP(S) downloads from local and private network addresses."
    );

    public static readonly IReadOnlyList<Option> DownloadOptions = [Authorization, CAFile, PublicHostsOnly];

    /// <summary>Locates the snapshot file, and downloads it if necessary.</summary>
    /// <exception cref="ConfigurationException">The options conflict.</exception>
    /// <exception cref="BackupException">The file cannot be downloaded or does not fit on the disk.</exception>
    public static async Task<SnapshotFile> FetchAsync(ParseResult parsed, string dataDirectory)
    {
        var from = parsed.GetValue(Source)
            ?? throw new ConfigurationException(
                "a snapshot file or --location is required; see 'store snapshot restore --help'"
            );
        var url =
            Uri.TryCreate(from, UriKind.Absolute, out var uri) && from.Contains("://", StringComparison.Ordinal)
                ? uri
                : null;
        var inapplicable =
            url is null ? [.. DownloadOptions, RestoreScratch.Parent, .. ObjectStoreOptions.ForReading]
            : url.Scheme is "http" or "https" ? ObjectStoreOptions.ForReading
            : DownloadOptions;
        if (inapplicable.FirstOrDefault(parsed.IsSpecified) is { } unexpected)
            throw new ConfigurationException($"{unexpected.Name} cannot be used with the file {from}");
        if (url is null)
        {
            if (File.Exists(from))
                RestoreSpace.Require(dataDirectory, scratch: null, new FileInfo(from).Length);
            return new(from, from, scratch: null);
        }

        var scratch = new RestoreScratch(parsed, dataDirectory);
        var path = Path.Combine(scratch.DirectoryPath, "snapshot.download");
        var file = new SnapshotFile(from.Split('?')[0], path, scratch);
        try
        {
            var download = new SnapshotDownload(path, bytes =>
                RestoreSpace.Require(dataDirectory, scratch.DirectoryPath, bytes)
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
                    parsed.GetValue(CAFile),
                    parsed.GetValue(PublicHostsOnly)
                ),
                CancellationToken.None
            );
        if (ObjectStoreOptions.Read(parsed, "the file", url.OriginalString) is not LocationOptions.Server server)
            throw new ConfigurationException(
                $"{url.OriginalString} is a local file; specify its path instead of a URL"
            );
        var at = server.Prefix.LastIndexOf('/');
        var directory = server with { Prefix = at < 0 ? "" : server.Prefix[..at] };
        return download.SaveAsync(directory, server.Prefix[(at + 1)..], CancellationToken.None);
    }

    /// <summary>Opens the snapshot.</summary>
    /// <exception cref="StorageException">The file is not a snapshot or is corrupt.</exception>
    public SnapshotArchive Open(HashCheck check)
    {
        try
        {
            return SnapshotArchive.Open(path, check);
        }
        catch (StorageException e) when (scratch is not null)
        {
            // Report the URL that the user specified instead of the temporary download path.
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
