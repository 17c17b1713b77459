using System.Net;
using Store.Backup.Targets;
using Store.Storage.Files;

namespace Store.Backup.Restore;

/// <summary>Downloads a remote snapshot to a file.</summary>
/// <param name="path">The file to create.</param>
/// <param name="onSizeKnown">
/// A callback that receives the size of the snapshot before the first byte is written. It is called only if the size is
/// known.
/// </param>
public sealed class SnapshotDownload(string path, Action<long> onSizeKnown)
{
    const int ChunkBytes = 8 << 20;
    static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Downloads the snapshot from an S3 bucket or an Azure container.</summary>
    public async Task SaveAsync(LocationOptions location, string name, CancellationToken cancellationToken)
    {
        using var target = location.Open();
        var found = (await target.ListAsync(name, cancellationToken)).FirstOrDefault(stored => stored.Name == name);
        if (found.Name is null)
            throw new BackupException(
                BackupFailure.NotRecoverable,
                $"{target.Location}: the object {name} does not exist; specify a file created by 'etcdctl snapshot"
                    + $" save'"
            );
        onSizeKnown(found.Bytes);
        await using var file = PrivateFile.Create(path, Disk.MaxCallBytes);
        for (var at = 0L; at < found.Bytes; )
        {
            var chunk = await target.GetAsync(name, at, ChunkBytes, cancellationToken);
            if (chunk is not { Length: > 0 })
                throw new BackupException(
                    BackupFailure.Unreachable,
                    $"{target.Location}: the object {name} was replaced during the download"
                );
            await file.WriteAsync(chunk, cancellationToken);
            at += chunk.Length;
        }
    }

    /// <summary>Downloads the snapshot from an HTTP server.</summary>
    public async Task SaveAsync(Uri url, UrlOptions options, CancellationToken cancellationToken)
    {
        // Omit the query string from messages, because it may contain a signature.
        var name = url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
        var connections = options.CreateConnector(url);
        try
        {
            using var http = new HttpClient(options.CreateHandler(connections)) { Timeout = Timeout.InfiniteTimeSpan };
            using var idleTimeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            idleTimeout.CancelAfter(IdleTimeout);
            using var request = options.CreateRequest(url);
            using var response = await http.SendAsync(
                request,
                HttpCompletionOption.ResponseHeadersRead,
                idleTimeout.Token
            );
            if (response.StatusCode != HttpStatusCode.OK)
                throw ErrorOf(name, response, connections);
            if (response.Content.Headers.ContentLength is { } bytes)
                onSizeKnown(bytes);
            await using var body = await response.Content.ReadAsStreamAsync(idleTimeout.Token);
            await using var file = PrivateFile.Create(path, Disk.MaxCallBytes);
            var chunk = new byte[Disk.MaxCallBytes];
            while (await body.ReadAsync(chunk, idleTimeout.Token) is > 0 and var count)
            {
                idleTimeout.CancelAfter(IdleTimeout);
                await file.WriteAsync(chunk.AsMemory(0, count), cancellationToken);
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (failure, message) = e is OperationCanceledException { InnerException: not TimeoutException }
                ? (BackupFailure.Unreachable, $"the server sent no data for {IdleTimeout.TotalSeconds} s")
                : connections.FailureOf(e)!.Value;
            var hint = failure == BackupFailure.Unreachable ? options.ProxyHint(url, HttpClient.DefaultProxy) : "";
            throw new BackupException(failure, $"{name}: {message}{hint}", e);
        }
    }

    static BackupException ErrorOf(string name, HttpResponseMessage response, ServerConnector connections) =>
        response.StatusCode switch
        {
            HttpStatusCode.NotFound or HttpStatusCode.Gone => new(
                BackupFailure.NotRecoverable,
                $"{name}: file not found ({(int)response.StatusCode})"
            ),
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => new(
                BackupFailure.Denied,
                $"{name}: access denied ({(int)response.StatusCode}); provide a valid value for the Authorization"
                    + $" header"
            ),
            >= HttpStatusCode.Moved and < HttpStatusCode.BadRequest => new(
                BackupFailure.Misconfigured,
                $"{name}: the server responded with a redirect ({(int)response.StatusCode}), and redirects are not"
                    + $" followed; specify the final URL of the file"
            ),
            HttpStatusCode.BadRequest => new(
                BackupFailure.Unreachable,
                $"{name}: the server responded with status 400{connections.SchemeHint("https")}"
            ),
            var status => new(BackupFailure.Unreachable, $"{name}: the server responded with status {(int)status}"),
        };
}
