using Operator.Api;

namespace Operator.Core.Model;

/// <summary>
/// Implements spec.update.windows, which restricts when healthy members may be restarted or replaced.
/// </summary>
static class UpdateWindows
{
    /// <summary>
    /// Returns a decision that defers the change if all update windows are closed. Returns <c>null</c> if a window is
    /// open or no windows are configured.
    /// </summary>
    public static Decision.Decline? DeclineIfClosed(ClusterView view)
    {
        if (view.Spec.Update.Windows is not { Count: > 0 } windows)
            return null;
        var now = view.ObservedAt;
        if (
            windows.Any(window =>
                ParseSchedule(window)?.LastWithin(now.AddSeconds(-window.DurationSeconds), now) is not null
            )
        )
            return null;
        var next = windows.Min(window => ParseSchedule(window)?.After(now));
        return new Decision.Decline(
            Reason.OutsideUpdateWindow,
            next is null
                ? "an update is pending, but spec.update.windows contains no future window"
                : $"an update is pending until the next update window opens at {next:u}"
        );
    }

    /// <summary>
    /// Returns an error message for the first invalid window, or <c>null</c> if all windows are valid.
    /// </summary>
    public static string? Check(UpdateSpec update)
    {
        foreach (var (at, window) in (update.Windows ?? []).Index())
        {
            var path = $"spec.update.windows[{at}]";
            if (CronSchedule.ZoneOf(window.TimeZone) is not { } zone)
                return $"{path}.timeZone is \"{window.TimeZone}\", which is not a known time zone; use an IANA name"
                    + $" such as Europe/Lisbon, or UTC";
            if (CronSchedule.Parse(window.Schedule, zone, $"{path}.schedule").Wrong is { } error)
                return error;
        }

        return null;
    }

    static CronSchedule? ParseSchedule(UpdateWindowSpec window) =>
        CronSchedule.ZoneOf(window.TimeZone) is { } zone ? CronSchedule.Parse(window.Schedule, zone).Schedule : null;
}
