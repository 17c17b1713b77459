using System.Text;
using Google.Protobuf;
using Store.Commands.Inspect;
using Store.State;
using Store.Storage;

namespace Store.Commands.Salvage;

/// <summary>The outcome of `store salvage`, and its text form.</summary>
/// <param name="Identity">Of the new member.</param>
sealed record SalvageReport(
    DirectorySalvage Salvage,
    DataOwner Identity,
    ClusterMember Member,
    RestoredState Restored,
    bool IsCompacted
)
{
    const int ItemsShown = 20;

    public SalvageLosses Losses => Salvage.State.Losses;

    public StateView View => Salvage.State.View;

    public long Keys => View.KeyCount - Losses.LostKeys.Count;

    public string SavedAt => Path.Combine(Salvage.Output, DirectorySalvage.ReportName);

    /// <summary>The cluster had found this member's data to be wrong, and had not rebuilt it yet.</summary>
    public bool HadCorruptAlarm => Salvage.Identity is { } owner && View.Cluster.Diverged.Contains(owner.Member);

    public void Write(TextWriter output)
    {
        var report = new InspectionReport(output);
        report.Section("SOURCE", $"{Salvage.Source}: {Salvage.Identity?.ToString() ?? "unknown member"} (not changed)");
        report.Section(
            "DAMAGE",
            Shortened([.. Salvage.Damage.Select(Describe)]).DefaultIfEmpty("none found in the data")
        );
        report.Section("RECOVERED", Recovered());
        report.Section("LOST", Lost().DefaultIfEmpty("nothing"));
        report.Section(
            "UNVERIFIED",
            Listed(Losses.UnverifiedKeys, "may be stale or wrongly present or absent; check them")
        );
        report.Section("WARNING", Warnings());
        report.Section("OUTPUT", Result());
    }

    string Describe(FileDamage damage) => $"{Path.GetRelativePath(Salvage.Source, damage.Path)}: {damage.Problem}";

    IEnumerable<string> Recovered() =>
        [
            $"up to term {Salvage.State.Term}, index {Salvage.State.Index}, revision {View.Revision}",
            $"{Keys} keys, {Restored.Leases} leases, {View.Auth.Users.Count} users, {View.Auth.Roles.Count} roles;"
                + $" authentication is {(View.Auth.Enabled ? "enabled" : "disabled")}",
        ];

    IEnumerable<string> Lost()
    {
        var entries = Losses.Entries.Select(lost =>
            lost.Last is { } last
                ? $"log entries {lost.First} to {last}, after revision {lost.AfterRevision}"
                : $"log entries from {lost.First} on, if there were any: all writes after revision {lost.AfterRevision}"
        );
        var revisions = Losses.Revisions.Select(lost =>
            $"changes in revisions {lost.First} to {lost.Last}"
            + (lost.AreKeysKnown ? "" : "; keys that were last written there are missing, and their names are unknown")
        );
        foreach (var line in Shortened([.. entries, .. revisions]))
            yield return line;
        if (Losses.Entries.Count > 0)
            yield return "Lost entries may have changed any key, lease, user or role that was not written again later.";
        if (Losses.Metadata.HasFlag(LostMetadata.Leases))
            yield return $"possibly leases; keys whose lease is lost expire after {RestoreOptions.LostLeaseSeconds} s";
        if (Losses.Metadata.HasFlag(LostMetadata.Authentication))
            yield return "possibly users, roles, and whether authentication is enabled; check before clients connect";
        if (Losses.Metadata.HasFlag(LostMetadata.Other))
            yield return "possibly alarms and other metadata; writes that the cluster rejected may have been applied";
        foreach (var line in Listed(Losses.LostKeys, "lost their newest value and were omitted"))
            yield return line;
    }

    IEnumerable<string> Warnings()
    {
        if (View.Cluster.Members.Count > 1)
            yield return $"This was one of {View.Cluster.Members.Count} members. The others may have later writes:"
                + " salvage each of them, and compare.";
        if (View.Cluster.Members.Count > 1 && Losses.IsEmpty && IsCompacted)
        {
            yield return "Nothing was lost here, but clients may have seen such writes, so the revision is raised.";
            yield return "If no member had later writes, salvage again with --bump-revision 0 to keep the history.";
        }
        if (HadCorruptAlarm)
            yield return "This member had a CORRUPT alarm. Prefer the data of another member.";
    }

    IEnumerable<string> Result() =>
        [
            $"{Salvage.Output}: {Identity}, named {Member.Name}, at {string.Join(',', Member.PeerUrls)}",
            IsCompacted
                ? $"Its revision is {Restored.Revision} and marked as compacted, so that watchers list the keys again."
                : $"Its revision is {Restored.Revision}, and its history is unchanged.",
            $"The full report is in {SavedAt}.",
            $"Start the member with its usual flags and --data-dir {Salvage.Output}, without --wal-dir.",
            "Keep all former members stopped, even if the IDs are unchanged.",
        ];

    static IEnumerable<string> Listed(IReadOnlyList<ByteString> keys, string what) =>
        keys.Count == 0
            ? []
            : [$"{keys.Count} keys {what}:", .. Shortened([.. keys.Select(key => "  " + Printable(key))])];

    static IEnumerable<string> Shortened(IReadOnlyList<string> lines) =>
        lines.Count <= ItemsShown
            ? lines
            : [.. lines.Take(ItemsShown), $"  and {lines.Count - ItemsShown} more in the full report"];

    /// <summary>Bytes other than printable ASCII are escaped: a key must not control the terminal.</summary>
    public static string Printable(ByteString key)
    {
        var text = new StringBuilder();
        foreach (var b in key.Span)
            text.Append(b is >= (byte)' ' and <= (byte)'~' and not (byte)'\\' ? ((char)b).ToString() : $"\\x{b:x2}");
        return text.ToString();
    }
}
