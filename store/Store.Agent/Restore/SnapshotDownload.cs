using System.Net;
using Store.Agent.Scratch;
using Store.Agent.Targets;
using Store.Storage;

namespace Store.Agent.Restore;

/// <summary>Brings a snapshot that lies elsewhere into a file.</summary>
/// <param name="path">The file, which is made.</param>
/// <param name="sized">Is told how large it is before the first byte is written, if that is known.</param>
public sealed class SnapshotDownload(string path, Action<long> sized)
{
    const int PieceBytes = 8 << 20;
    static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Out of a bucket or container.</summary>
    public async Task SaveAsync(LocationOptions folder, string name, CancellationToken cancellationToken)
    {
        using var target = folder.Open();
        var found = (await target.ListAsync(name, cancellationToken)).FirstOrDefault(stored => stored.Name == name);
        if (found.Name is null)
            throw new BackupException(
                BackupFailure.NotRecoverable,
                $"{target.Location}: there is no object {name}; name the file that etcdctl snapshot save wrote"
            );
        sized(found.Bytes);
        await using var file = PrivateFile.Create(path, Disk.CallBytesMax);
        for (var at = 0L; at < found.Bytes; )
        {
            var piece = await target.GetAsync(name, at, PieceBytes, cancellationToken);
            if (piece is not { Length: > 0 })
                throw new BackupException(
                    BackupFailure.Unreachable,
                    $"{target.Location}: the object {name} was replaced while it was read"
                );
            await file.WriteAsync(piece, cancellationToken);
            at += piece.Length;
        }
    }

    /// <summary>From a server of files.</summary>
    public async Task SaveAsync(Uri url, UrlOptions options, CancellationToken cancellationToken)
    {
        // What stands after the path may be a signature.
        var name = url.GetComponents(UriComponents.SchemeAndServer | UriComponents.Path, UriFormat.UriEscaped);
        var connections = options.ConnectionsTo(url);
        try
        {
            using var http = new HttpClient(options.Handler(connections)) { Timeout = Timeout.InfiniteTimeSpan };
            using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            silence.CancelAfter(IdleTimeout);
            using var request = options.Request(url);
            using var answer = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, silence.Token);
            if (answer.StatusCode != HttpStatusCode.OK)
                throw ErrorOf(name, answer, connections);
            if (answer.Content.Headers.ContentLength is { } bytes)
                sized(bytes);
            await using var body = await answer.Content.ReadAsStreamAsync(silence.Token);
            await using var file = PrivateFile.Create(path, Disk.CallBytesMax);
            var piece = new byte[Disk.CallBytesMax];
            while (await body.ReadAsync(piece, silence.Token) is > 0 and var count)
            {
                silence.CancelAfter(IdleTimeout);
                await file.WriteAsync(piece.AsMemory(0, count), cancellationToken);
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var (failure, message) = e is OperationCanceledException { InnerException: not TimeoutException }
                ? (BackupFailure.Unreachable, $"the server said nothing for {IdleTimeout.TotalSeconds} s")
                : connections.FailureOf(e)!.Value;
            throw new BackupException(failure, $"{name}: {message}", e);
        }
    }

    static BackupException ErrorOf(string name, HttpResponseMessage answer, ServerConnector connections) =>
        answer.StatusCode switch
        {
            HttpStatusCode.NotFound or HttpStatusCode.Gone => new(
                BackupFailure.NotRecoverable,
                $"{name}: there is no such file ({(int)answer.StatusCode})"
            ),
            HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden => new(
                BackupFailure.Denied,
                $"{name}: the server refuses ({(int)answer.StatusCode}); give it the value of the header"
                    + " Authorization that lets you in"
            ),
            >= HttpStatusCode.Moved and < HttpStatusCode.BadRequest => new(
                BackupFailure.Misconfigured,
                $"{name}: the server sends on to another address ({(int)answer.StatusCode}), which is not"
                    + " followed; name the address of the file itself"
            ),
            HttpStatusCode.BadRequest => new(
                BackupFailure.Unreachable,
                $"{name}: the server answered with status 400{connections.SchemeHint("https")}"
            ),
            var status => new(BackupFailure.Unreachable, $"{name}: the server answered with status {(int)status}"),
        };
}
