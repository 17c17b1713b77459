using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>
/// Records the messages of one watch stream as text, with one line for each event of each watch. A server may group
/// events into responses in any way, as long as it preserves their order and does not split a revision across
/// responses. This class checks both rules.
/// </summary>
sealed class WatchStream : IAsyncDisposable
{
    static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(30);

    readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call;
    readonly Task reader;
    readonly Lock gate = new();
    readonly SortedDictionary<long, List<string>> lines = [];
    readonly Dictionary<long, long> lastRevision = [];
    readonly HashSet<long> fragmented = [];
    readonly SemaphoreSlim arrived = new(0);
    WatchResponse? lastCreated;
    long progressRevision;
    bool nextIsFragmented;

    public WatchStream(Watch.WatchClient client, Metadata? login)
    {
        call = client.Watch(login);
        reader = Task.Run(ReadAsync);
    }

    /// <returns>The "created" response, or <c>null</c> on timeout.</returns>
    public async Task<WatchResponse?> CreateAsync(WatchCreateRequest request)
    {
        lock (gate)
        {
            lastCreated = null;
            nextIsFragmented = request.Fragment;
        }
        await call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = request });
        return await UntilAsync(() => lastCreated is not null, ResponseTimeout) ? lastCreated : null;
    }

    /// <param name="expectResponse">Whether the server is expected to confirm the cancellation.</param>
    public async Task<bool> CancelAsync(long watchId, bool expectResponse)
    {
        var before = CountLines(watchId);
        await call.RequestStream.WriteAsync(
            new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = watchId } }
        );
        return !expectResponse || await UntilAsync(() => CountLines(watchId) > before, ResponseTimeout);
    }

    /// <summary>
    /// Sends progress requests until the stream reports the given revision. At that point, all events up to that
    /// revision have arrived.
    /// </summary>
    public async Task<bool> SettleAsync(long revision)
    {
        lock (gate)
            progressRevision = 0;
        var started = Stopwatch.GetTimestamp();
        while (Stopwatch.GetElapsedTime(started) < ResponseTimeout)
        {
            await call.RequestStream.WriteAsync(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
            if (await UntilAsync(() => progressRevision >= revision, TimeSpan.FromMilliseconds(25)))
                return true;
        }
        return false;
    }

    /// <summary>Returns the lines recorded so far for all watches.</summary>
    public string Transcript()
    {
        lock (gate)
            return string.Concat(lines.Select(watch => $"watch {watch.Key}:\n  {string.Join("\n  ", watch.Value)}\n"));
    }

    public async ValueTask DisposeAsync()
    {
        call.Dispose();
        await reader;
    }

    int CountLines(long watchId)
    {
        lock (gate)
            return lines.TryGetValue(watchId, out var list) ? list.Count : 0;
    }

    async Task<bool> UntilAsync(Func<bool> condition, TimeSpan timeout)
    {
        var started = Stopwatch.GetTimestamp();
        while (true)
        {
            lock (gate)
            {
                if (condition())
                    return true;
            }
            var left = timeout - Stopwatch.GetElapsedTime(started);
            if (left <= TimeSpan.Zero || !await arrived.WaitAsync(left))
                return false;
        }
    }

    async Task ReadAsync()
    {
        try
        {
            await foreach (var response in call.ResponseStream.ReadAllAsync())
            {
                lock (gate)
                    Record(response);
                arrived.Release();
            }
            lock (gate)
                AddLine(-1, "the server closed the stream");
        }
        catch (ObjectDisposedException)
        {
            // The stream was closed before the first read.
        }
        catch (RpcException e)
        {
            // A canceled status only means that the test closed the stream.
            lock (gate)
            {
                if (e.StatusCode != StatusCode.Cancelled)
                    AddLine(-1, $"the stream failed: {e.StatusCode} {e.Status.Detail}");
            }
        }
    }

    void Record(WatchResponse response)
    {
        if (response.Created)
        {
            lastCreated = response;
            if (nextIsFragmented)
                fragmented.Add(response.WatchId);
            AddLine(
                response.WatchId,
                $"created at {response.Header.Revision}"
                    + (response.Canceled ? $" and canceled: {response.CancelReason}" : "")
            );
        }
        else if (response.Canceled)
        {
            AddLine(
                response.WatchId,
                $"canceled, compact revision {response.CompactRevision}, reason '{response.CancelReason}'"
            );
        }
        else if (response.Events.Count == 0 && response.WatchId == -1)
        {
            progressRevision = Math.Max(progressRevision, response.Header.Revision);
        }
        else
        {
            RecordEvents(response);
        }
    }

    void RecordEvents(WatchResponse response)
    {
        if (response.Events.Count == 0)
            AddLine(response.WatchId, "VIOLATION: empty response");
        var first = response.Events.Count > 0 ? response.Events[0].Kv.ModRevision : 0;
        if (
            lastRevision.TryGetValue(response.WatchId, out var last)
            && (first < last || (first == last && !fragmented.Contains(response.WatchId)))
        )
            AddLine(
                response.WatchId,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"VIOLATION: an event at revision {first} follows a response that ended at revision {last}"
                )
            );
        foreach (var item in response.Events)
        {
            lastRevision[response.WatchId] = item.Kv.ModRevision;
            AddLine(response.WatchId, Normalizer.Text(item));
        }
        if (response.Events.Count > 0 && response.Header.Revision < lastRevision[response.WatchId])
            AddLine(response.WatchId, "VIOLATION: the header revision is lower than the revision of the last event");
    }

    void AddLine(long watchId, string line)
    {
        if (!lines.TryGetValue(watchId, out var list))
            lines[watchId] = list = [];
        list.Add(line);
    }
}
