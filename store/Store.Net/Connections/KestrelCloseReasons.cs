using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Store.Net.Connections;

/// <summary>Passes the reason why Kestrel closed a connection to <see cref="ConnectionSlot.LogClose"/>.</summary>
/// <remarks>
/// Kestrel logs only some reasons, and at the debug level. It reports all of them in the <c>error.type</c> tag of its
/// connection duration metric. A second tag, which this class adds, identifies the connection.
/// </remarks>
public static class KestrelCloseReasons
{
    const string ReasonTag = "error.type";
    const string SlotTag = "storecluster.slot";

    static readonly Lazy<MeterListener> Listener = new(StartListener);

    /// <summary>Adds the connection middleware. Add it first, so that it covers the other middleware.</summary>
    public static void Use(ListenOptions listen)
    {
        _ = Listener.Value;
        var stopping = listen.ApplicationServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        listen.Use(next =>
            async connection =>
            {
                var slot = connection.Features.GetRequiredFeature<ConnectionSlot>();
                connection.Features.Get<IConnectionMetricsTagsFeature>()?.Tags.Add(new(SlotTag, slot));
                await next(connection);
                // Kestrel reports no reason for a graceful shutdown.
                if (stopping.IsCancellationRequested)
                    slot.LogClose("the member is shutting down");
            }
        );
    }

    static MeterListener StartListener()
    {
        var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, subscriber) =>
            {
                if (instrument.Name == "kestrel.connection.duration")
                    subscriber.EnableMeasurementEvents(instrument);
            },
        };
        listener.SetMeasurementEventCallback<double>(static (_, _, tags, _) => OnClosed(tags));
        listener.Start();
        return listener;
    }

    static void OnClosed(ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        if (Find(tags, SlotTag) is ConnectionSlot slot && Find(tags, ReasonTag) is string reason && !IsByClient(reason))
            slot.LogClose(reason);
    }

    static bool IsByClient(string reason) => reason is "connection_reset" or "unexpected_end_of_request_content";

    static object? Find(ReadOnlySpan<KeyValuePair<string, object?>> tags, string name)
    {
        foreach (var tag in tags)
            if (tag.Key == name)
                return tag.Value;
        return null;
    }
}
