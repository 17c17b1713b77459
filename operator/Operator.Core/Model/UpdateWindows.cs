using Operator.Api;

namespace Operator.Core.Model;

/// <summary>spec.update.windows: when members that serve may be taken away for a change.</summary>
static class UpdateWindows
{
    /// <summary>Null while one is open, or none is given.</summary>
    public static Decision.Decline? Closed(ClusterView view)
    {
        if (view.Spec.Update.Windows is not { Count: > 0 } windows)
            return null;
        var times = windows
            .Select(window => (Window: window, Times: Times(window)))
            .Where(window => window.Times is not null)
            .ToList();
        var now = view.ObservedAt;
        if (
            times.Any(window =>
                window.Times!.LastWithin(now - TimeSpan.FromSeconds(window.Window.DurationSeconds), now) is not null
            )
        )
            return null;
        var next = times.Min(window => window.Times!.After(now));
        return new Decision.Decline(
            Reason.OutsideUpdateWindow,
            next is null
                ? "an update waits, and spec.update.windows names no time in the future"
                : $"an update waits for the window of {next:u}"
        );
    }

    /// <summary>Null when every window can be read.</summary>
    public static string? Check(UpdateSpec update)
    {
        foreach (var (window, at) in (update.Windows ?? []).Select((window, at) => (window, at)))
        {
            var path = $"spec.update.windows[{at}]";
            if (CronTimes.ZoneOf(window.TimeZone) is not { } zone)
                return $"{path}.timeZone is \"{window.TimeZone}\", which the operator does not know; write an IANA"
                    + " name such as Europe/Lisbon, or UTC";
            if (CronTimes.Parse(window.Schedule, zone, $"{path}.schedule").Wrong is { } wrong)
                return wrong;
        }

        return null;
    }

    static CronTimes? Times(UpdateWindowSpec window) =>
        CronTimes.ZoneOf(window.TimeZone) is { } zone ? CronTimes.Parse(window.Schedule, zone).Times : null;
}
