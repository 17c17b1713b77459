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
        var now = view.ObservedAt;
        if (windows.Any(window => Times(window)?.LastWithin(now.AddSeconds(-window.DurationSeconds), now) is not null))
            return null;
        var next = windows.Min(window => Times(window)?.After(now));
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
        foreach (var (at, window) in (update.Windows ?? []).Index())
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
