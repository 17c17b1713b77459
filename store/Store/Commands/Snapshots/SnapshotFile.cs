using Store.Agent;
using Store.Protocol;
using Store.Server;
using Store.Storage;

namespace Store;

/// <summary>The snapshot that a restore begins with: a file here, or one that is brought here from a URL or a
/// bucket.</summary>
sealed class SnapshotFile : IDisposable
{
    /// <summary>Of a URL.</summary>
    static readonly string[] OfUrl = ["http-authorization-file", "http-cacert", "public-hosts-only"];

    public static readonly IReadOnlyList<string> Flags = [.. OfUrl, "scratch-dir", .. LocationFlags.All];

    public static readonly IReadOnlyList<string> Booleans = ["public-hosts-only"];

    readonly string name;
    readonly string path;

    /// <summary>Where the file was brought to; null for one that was here.</summary>
    readonly RestoreScratch? scratch;

    SnapshotFile(string name, string path, RestoreScratch? scratch) =>
        (this.name, this.path, this.scratch) = (name, path, scratch);

    /// <exception cref="ConfigurationException">Flags do not fit together.</exception>
    /// <exception cref="BackupException">It cannot be had, or does not fit onto the disk.</exception>
    public static SnapshotFile Of(CommandArguments arguments, string dataDirectory)
    {
        var from = arguments.File;
        var url =
            Uri.TryCreate(from, UriKind.Absolute, out var parsed) && from.Contains("://", StringComparison.Ordinal)
                ? parsed
                : null;
        var fitting =
            url is null ? []
            : url.Scheme is "http" or "https" ? [.. OfUrl, "scratch-dir"]
            : Flags.Except(OfUrl).ToList();
        if (Flags.Except(fitting).FirstOrDefault(arguments.Has) is { } stray)
            throw new ConfigurationException($"--{stray} does not go with the file {from}");
        if (url is null)
        {
            if (File.Exists(from))
                RestoreSpace.Require(dataDirectory, scratch: null, new FileInfo(from).Length);
            return new(from, from, scratch: null);
        }

        var scratch = new RestoreScratch(arguments, dataDirectory);
        var file = new SnapshotFile(from.Split('?')[0], Path.Combine(scratch.Folder, "snapshot.download"), scratch);
        try
        {
            var download = new SnapshotDownload(file.path, bytes =>
                RestoreSpace.Require(dataDirectory, scratch.Folder, bytes)
            );
            SaveAsync(download, arguments, url).GetAwaiter().GetResult();
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    static Task SaveAsync(SnapshotDownload download, CommandArguments arguments, Uri url)
    {
        if (url.Scheme is "http" or "https")
            return download.SaveAsync(
                url,
                new UrlOptions(
                    arguments.TextOrNull("http-authorization-file"),
                    arguments.TextOrNull("http-cacert"),
                    arguments.Has("public-hosts-only")
                ),
                CancellationToken.None
            );
        if (LocationFlags.Read(arguments, "the file", arguments.File) is not LocationOptions.Server place)
            throw new ConfigurationException($"the file {arguments.File} is on this machine: give its path");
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
