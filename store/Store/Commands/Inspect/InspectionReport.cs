using System.Globalization;
using Store.State;
using Store.Storage;

namespace Store.Commands.Inspect;

/// <summary>The text of `store inspect`: a word on the left for each part, lines on the right.</summary>
sealed class InspectionReport(TextWriter output)
{
    const int Left = 11;
    const int PrefixesMax = 10;

    public void Section(string name, string text) => output.WriteLine(name.PadRight(Left) + text);

    /// <summary>Prints nothing if there are no lines.</summary>
    public void Section(string name, IEnumerable<string> lines)
    {
        foreach (var (index, line) in lines.Index())
            Section(index == 0 ? name : "", line);
    }

    public void Line(string text) => output.WriteLine(new string(' ', Left) + text);

    public void Disks(Volume data, Volume log)
    {
        Section("DISK", Space(data));
        if (!log.IsSameAs(data))
            Line($"{Space(log)}, for the log in {log.Directory}");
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
                ? $"empty, behind entry {log.Start.Index} of term {log.Start.Term}"
                : $"entries {entries[0].Index} to {entries[^1].Index} of terms {entries[0].Term} to"
                    + $" {entries[^1].Term}; committed up to {log.HardState.Commit} at least"
        );
        Line(
            $"Term {log.HardState.Term}, vote for"
                + $" {(log.HardState.VotedFor.IsNone ? "nobody" : log.HardState.VotedFor.ToString())}"
        );
        if (lastWrite is { } time)
            Line($"Last write {Moment(time)}");
        if (log.Notice is { } notice)
            Line(notice);
        if (entries.Count == 0)
            return;
        var kinds = entries.GroupBy(EntryFormatter.KindOf).OrderByDescending(kind => kind.Count());
        Line(string.Join(", ", kinds.Select(kind => $"{Number(kind.Count())} {kind.Key}")));
        foreach (var entry in entries.TakeLast(last))
            Line($"{entry.Index, 8}  term {entry.Term}  {EntryFormatter.Of(entry)}");
    }

    public void State(StateMachine state)
    {
        var view = state.View;
        Section(
            "STATE",
            $"entries up to {state.Applied} are applied; revision {view.Revision}, "
                + (view.Compacted.Value < 0 ? "never compacted" : $"compacted up to {view.Compacted}")
        );
        Line(
            $"{Number(view.KeyCount)} keys; {Number(view.LiveBytes)} bytes count for the quota, old revisions with them"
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
                    + string.Join(", ", view.Cluster.Alarms.Select(alarm => $"{alarm.Alarm} of {alarm.MemberID:x}"))
                : "no alarms"
        );
        var uses = PrefixUsage.Of(view);
        if (uses.Count > 0)
            Line($"{"BYTES", 14} {"KEYS", 10}  PREFIX");
        foreach (var use in uses.Take(PrefixesMax))
            Line($"{Number(use.Bytes), 14} {Number(use.Keys), 10}  {use.Prefix}");
        if (uses.Count > PrefixesMax)
            Line($"and {uses.Count - PrefixesMax} more prefixes");
    }

    /// <summary>To the second, in UTC.</summary>
    public static string Moment(DateTime time) => time.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);

    static string Number(long number) => number.ToString("N0", CultureInfo.InvariantCulture);
}
