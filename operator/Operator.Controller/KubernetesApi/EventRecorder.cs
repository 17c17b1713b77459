using System.Threading.Channels;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Controller.KubernetesApi;

/// <summary>
/// Records Kubernetes events (events.k8s.io) for objects. Events are sent in the background, so a slow or failed
/// request never delays or fails a reconcile.
/// </summary>
sealed partial class EventRecorder(KubeApi api, string identity, TimeProvider time, ILogger log)
{
    static readonly TimeSpan DeduplicationWindow = TimeSpan.FromMinutes(5);

    const int MaxNoteLength = 1024;

    /// <summary>
    /// The maximum number of events tracked for deduplication. A tenant that keeps changing its objects could otherwise
    /// produce an unlimited number of distinct messages.
    /// </summary>
    const int MaxRecent = 4096;

    /// <summary>
    /// The limits on the number of events that are queued while the API server is slow. The per-namespace limit keeps
    /// one namespace from blocking the events of other namespaces.
    /// </summary>
    const int MaxPending = 2048,
        MaxPendingPerNamespace = 64;

    /// <summary>
    /// The maximum length of the object name within an event name. A dot and 32 digits are appended, and the result is
    /// limited to 253 characters.
    /// </summary>
    const int MaxNameLength = 220;

    readonly Channel<Eventsv1Event> events = Channel.CreateUnbounded<Eventsv1Event>(
        new UnboundedChannelOptions { SingleReader = true }
    );

    readonly Lock gate = new();

    /// <summary>The number of queued events, by namespace.</summary>
    readonly Dictionary<string, int> pending = new(StringComparer.Ordinal);

    readonly Dictionary<(string Uid, string Reason, string Note), long> recent = [];

    /// <summary>The number of events that are tracked for deduplication.</summary>
    internal int TrackedCount
    {
        get
        {
            lock (gate)
                return recent.Count;
        }
    }

    /// <summary>Records a Warning event if the reason indicates a fault, and a Normal event otherwise.</summary>
    public void Record(IKubernetesObject<V1ObjectMeta> regarding, Reason reason, string note) =>
        Record(regarding, reason.IsFault ? "Warning" : "Normal", reason.ToString(), note);

    public void Normal(IKubernetesObject<V1ObjectMeta> regarding, string reason, string note) =>
        Record(regarding, "Normal", reason, note);

    public void Warning(IKubernetesObject<V1ObjectMeta> regarding, string reason, string note) =>
        Record(regarding, "Warning", reason, note);

    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            await foreach (var item in events.Reader.ReadAllAsync(cancellation))
            {
                DecrementPending(item.Metadata.NamespaceProperty ?? "");
                await SendAsync(item, cancellation);
            }
        }
        catch (OperationCanceledException)
        {
            // The process is shutting down, and unsent events are dropped.
        }
    }

    async Task SendAsync(Eventsv1Event item, CancellationToken cancellation)
    {
        try
        {
            var response = await api.CreateAsync(item, cancellation);
            if (response.Error is { } error)
                LogEventFailed(item.Reason, error.ToString());
        }
        catch (Exception failure) when (failure is HttpRequestException or IOException)
        {
            LogEventFailed(item.Reason, failure.Message);
        }
    }

    /// <summary>
    /// Returns a unique event name. The object name is truncated if necessary to leave room for the suffix.
    /// </summary>
    internal static string NameFor(string regarding) =>
        $"{regarding[..Math.Min(regarding.Length, MaxNameLength)].TrimEnd('-', '.')}.{Guid.NewGuid():n}";

    void DecrementPending(string @namespace)
    {
        lock (gate)
        {
            var left = pending[@namespace] - 1;
            if (left == 0)
                pending.Remove(@namespace);
            else
                pending[@namespace] = left;
        }
    }

    void Record(IKubernetesObject<V1ObjectMeta> regarding, string type, string reason, string note)
    {
        var now = time.GetTimestamp();
        var @namespace = regarding.Metadata.NamespaceProperty ?? "";
        note = note.Length <= MaxNoteLength ? note : note[..(MaxNoteLength - 3)] + "...";
        lock (gate)
        {
            var namespaceCount = pending.GetValueOrDefault(@namespace);
            // A dropped event is not tracked, so it is recorded if it occurs again.
            if (namespaceCount >= MaxPendingPerNamespace || pending.Values.Sum() >= MaxPending)
                return;
            foreach (var (old, at) in recent.ToList())
            {
                if (time.GetElapsedTime(at, now) > DeduplicationWindow)
                    recent.Remove(old);
            }

            // It is safe to clear the set. At worst, some events are recorded twice.
            if (recent.Count >= MaxRecent)
                recent.Clear();
            // Identical events for the same object are sent at most once every five minutes.
            if (!recent.TryAdd((regarding.Metadata.Uid, reason, note), now))
                return;
            pending[@namespace] = namespaceCount + 1;
        }

        events.Writer.TryWrite(
            new Eventsv1Event
            {
                ApiVersion = "events.k8s.io/v1",
                Kind = "Event",
                Metadata = new V1ObjectMeta
                {
                    Name = NameFor(regarding.Metadata.Name),
                    NamespaceProperty = regarding.Metadata.NamespaceProperty,
                },
                EventTime = time.GetUtcNow().UtcDateTime,
                Type = type,
                Reason = reason,
                Action = "Reconcile",
                Note = note,
                ReportingController = "storecluster.io/store-operator",
                ReportingInstance = identity,
                Regarding = new V1ObjectReference
                {
                    ApiVersion = regarding.ApiVersion,
                    Kind = regarding.Kind,
                    Name = regarding.Metadata.Name,
                    NamespaceProperty = regarding.Metadata.NamespaceProperty,
                    Uid = regarding.Metadata.Uid,
                },
            }
        );
    }

    [LoggerMessage(LogLevel.Debug, "failed to record event {Reason}: {Error}")]
    partial void LogEventFailed(string reason, string error);
}
