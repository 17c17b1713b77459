using System.Threading.Channels;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Controller.KubernetesApi;

/// <summary>Tells people what happened, as events.k8s.io events on the object that it is about. No pass waits for an
/// event, or fails because of one.</summary>
sealed partial class EventRecorder(KubeApi api, string identity, TimeProvider time, ILogger log)
{
    static readonly TimeSpan Quiet = TimeSpan.FromMinutes(5);

    const int MaxNoteLength = 1024;

    /// <summary>Events that are remembered. A tenant who goes on changing his objects has new words said without
    /// end.</summary>
    const int MaxRecent = 4096;

    /// <summary>Events that wait while the API server is slow. What one namespace says too much keeps nothing of others
    /// from being sent.</summary>
    const int MaxPending = 2048,
        MaxPendingPerNamespace = 64;

    /// <summary>Of an event's own name. It ends with a point and 32 digits, and may have 253 characters.</summary>
    const int MaxNameLength = 220;

    readonly Channel<Eventsv1Event> events = Channel.CreateUnbounded<Eventsv1Event>(
        new UnboundedChannelOptions { SingleReader = true }
    );

    readonly Lock gate = new();

    /// <summary>How many wait, by namespace.</summary>
    readonly Dictionary<string, int> waiting = new(StringComparer.Ordinal);

    readonly Dictionary<(string Uid, string Reason, string Note), long> recent = [];

    /// <summary>How many events are remembered.</summary>
    internal int Remembered
    {
        get
        {
            lock (gate)
                return recent.Count;
        }
    }

    /// <summary>Records a Warning if the reason is a fault, and a Normal event otherwise.</summary>
    public void Record(IKubernetesObject<V1ObjectMeta> about, Reason reason, string note) =>
        Record(about, reason.IsFault ? "Warning" : "Normal", reason.ToString(), note);

    public void Normal(IKubernetesObject<V1ObjectMeta> about, string reason, string note) =>
        Record(about, "Normal", reason, note);

    public void Warning(IKubernetesObject<V1ObjectMeta> about, string reason, string note) =>
        Record(about, "Warning", reason, note);

    public async Task RunAsync(CancellationToken cancellation)
    {
        try
        {
            await foreach (var item in events.Reader.ReadAllAsync(cancellation))
            {
                Leave(item.Metadata.NamespaceProperty ?? "");
                await SendAsync(item, cancellation);
            }
        }
        catch (OperationCanceledException)
        {
            // The process ends; what was not sent is lost.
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

    /// <summary>Objects may have names that leave no room for more.</summary>
    internal static string NameFor(string about) =>
        $"{about[..Math.Min(about.Length, MaxNameLength)].TrimEnd('-', '.')}.{Guid.NewGuid():n}";

    void Leave(string @namespace)
    {
        lock (gate)
        {
            var left = waiting[@namespace] - 1;
            if (left == 0)
                waiting.Remove(@namespace);
            else
                waiting[@namespace] = left;
        }
    }

    void Record(IKubernetesObject<V1ObjectMeta> about, string type, string reason, string note)
    {
        var (now, @namespace) = (time.GetTimestamp(), about.Metadata.NamespaceProperty ?? "");
        note = note.Length <= MaxNoteLength ? note : note[..(MaxNoteLength - 3)] + "...";
        lock (gate)
        {
            var ofNamespace = waiting.GetValueOrDefault(@namespace);
            // It is not remembered either, so it is told when it happens again.
            if (ofNamespace >= MaxPendingPerNamespace || waiting.Values.Sum() >= MaxPending)
                return;
            foreach (var (old, at) in recent.ToList())
            {
                if (time.GetElapsedTime(at, now) > Quiet)
                    recent.Remove(old);
            }

            // Then some are told twice.
            if (recent.Count >= MaxRecent)
                recent.Clear();
            // The same words about the same object are sent once in five minutes.
            if (!recent.TryAdd((about.Metadata.Uid, reason, note), now))
                return;
            waiting[@namespace] = ofNamespace + 1;
        }

        events.Writer.TryWrite(
            new Eventsv1Event
            {
                ApiVersion = "events.k8s.io/v1",
                Kind = "Event",
                Metadata = new V1ObjectMeta
                {
                    Name = NameFor(about.Metadata.Name),
                    NamespaceProperty = about.Metadata.NamespaceProperty,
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
                    ApiVersion = about.ApiVersion,
                    Kind = about.Kind,
                    Name = about.Metadata.Name,
                    NamespaceProperty = about.Metadata.NamespaceProperty,
                    Uid = about.Metadata.Uid,
                },
            }
        );
    }

    [LoggerMessage(LogLevel.Debug, "event {Reason} could not be written: {Error}")]
    partial void LogEventFailed(string reason, string error);
}
