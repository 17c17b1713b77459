using System.Globalization;
using Store.Protocol;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;
using Store.Storage.Files;
using Store.Storage.Wal;

namespace Store.Repair.Inspect;

/// <summary>
/// Writes the output of <c>store inspect</c> in two columns, with section names on the left and details on the right.
/// </summary>
sealed class InspectionReport(TextWriter output)
{
    const int LabelWidth = 11;
    const int MaxPrefixes = 10;

    public void Section(string name, string text) => output.WriteLine(name.PadRight(LabelWidth) + text);

    /// <summary>Writes a section with several lines. An empty section is omitted.</summary>
    public void Section(string name, IEnumerable<string> lines)
    {
        foreach (var (index, line) in lines.Index())
            Section(index == 0 ? name : "", line);
    }

    public void Line(string text) => output.WriteLine(new string(' ', LabelWidth) + text);

    public void Disks(Volume data, Volume log)
    {
        Section("DISK", Space(data));
        if (!log.IsSameAs(data))
            Line($"{Space(log)} for the WAL in {log.Directory}");
    }

    static string Space(Volume volume) =>
        $"{Number(volume.FreeBytes)} of {Number(volume.TotalBytes)} bytes free"
        + (volume.FreeInodes == int.MaxValue ? "" : $", {Number(volume.FreeInodes)} inodes free");

    public void Log(WalContent log, DateTime? lastWrite, int last)
    {
        var entries = log.Entries;
        Section(
            "LOG",
            entries.Count == 0
                ? $"empty, starts after entry {log.Start.Index} of term {log.Start.Term}"
                : $"entries {entries[0].Index} to {entries[^1].Index}, terms {entries[0].Term} to {entries[^1].Term};"
                    + $" committed up to at least {log.HardState.Commit}"
        );
        Line(
            $"Term {log.HardState.Term}, voted for"
                + $" {(log.HardState.VotedFor.IsNone ? "none" : log.HardState.VotedFor.ToString())}"
        );
        if (lastWrite is { } time)
            Line($"Last write {FormatTime(time)}");
        if (log.Notice is { } notice)
            Line(notice);
        if (entries.Count == 0)
            return;
        var kinds = entries.GroupBy(EntryFormatter.KindOf).OrderByDescending(kind => kind.Count());
        Line(string.Join(", ", kinds.Select(kind => $"{Number(kind.Count())} {kind.Key}")));
        foreach (var entry in entries.TakeLast(last))
            Line($"{entry.Index, 8}  term {entry.Term}  {EntryFormatter.Format(entry)}");
    }

    public void State(StateMachine state)
    {
        var view = state.View;
        Section(
            "STATE",
            $"applied up to entry {state.Applied}; revision {view.Revision}, "
                + History(view.CompactionPoints.At([]), view.HistoryFloors.At([]))
        );
        Line(
            $"{Number(view.KeyCount)} keys; {Number(view.LiveBytes)} bytes count toward the quota, including old"
                + $" revisions"
        );
        foreach (var member in view.Cluster.Members.Values)
            Line(
                $"member {member.Id} {(member.Name.Length > 0 ? member.Name : "(not started)")}"
                    + $"{(member.IsLearner ? ", learner" : "")}: peers {string.Join(',', member.PeerUrls)}, clients"
                    + $" {string.Join(',', member.ClientUrls)}"
            );
        Line(
            view.Cluster.Alarms.Any()
                ? "alarms: "
                    + string.Join(
                        ", ",
                        view.Cluster.Alarms.Select(alarm => $"{alarm.Alarm} on member {alarm.MemberID:x}")
                    )
                : "no alarms"
        );
        var uses = PrefixUsage.Measure(view);
        if (uses.Count > 0)
            Line($"{"BYTES", 14} {"KEYS", 10}  PREFIX");
        foreach (var use in uses.Take(MaxPrefixes))
            Line($"{Number(use.Bytes), 14} {Number(use.Keys), 10}  {use.Prefix}");
        if (uses.Count > MaxPrefixes)
            Line($"and {uses.Count - MaxPrefixes} more prefixes");
        Section(
            "TENANTS",
            view.Auth.Tenants.All.OrderBy(tenant => tenant.Name, AuthView.NameOrder)
                .Select(tenant => Describe(tenant, view))
        );
    }

    static string Describe(Tenant tenant, StateView view)
    {
        var usage = view.UsageOf(tenant.Id);
        var quota = view.Auth.Tenants.LimitsOf(tenant).QuotaBytes;
        return $"{ControlCharacters.Escape(tenant.Name)} (ID {tenant.Id}):"
            + $" {tenant.State.ToString().ToLowerInvariant()}; {Number(usage.Keys)} keys, {Number(usage.Leases)}"
            + $" leases, {Number(usage.Bytes)}"
            + (quota == EffectiveLimits.None ? " bytes; " : $" of {Number(quota)} bytes; ")
            + History(view.CompactionPoints.HighestIn(tenant.Keys), view.HistoryFloors.HighestIn(tenant.Keys));
    }

    static string History(long point, long floor) =>
        point < 0 ? "never compacted"
        : floor == point ? $"compacted up to {point}"
        : $"compacted up to {point}, history retained since {Math.Max(floor, Revision.Initial.Value)}";

    /// <summary>Formats a UTC time with a precision of one second.</summary>
    public static string FormatTime(DateTime time) =>
        time.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    static string Number(long number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
