using System.Text;
using Google.Protobuf;
using Store.Backup.Commands;
using Store.Repair.Inspect;
using Store.State.EtcdFormat;
using Store.State.Membership;
using Store.State.Salvage;
using Store.State.Views;
using Store.Storage.Data;
using Store.Storage.Salvage;

namespace Store.Repair.Salvage;

/// <summary>Represents the result of <c>store salvage</c> and formats it as text.</summary>
/// <param name="Identity">The identity of the new member.</param>
sealed record SalvageReport(
    DirectorySalvage Salvage,
    DataOwner Identity,
    ClusterMember Member,
    RestoredState Restored,
    bool IsCompacted
)
{
    const int MaxItemsShown = 20;

    public SalvageLosses Losses => Salvage.State.Losses;

    public StateView View => Salvage.State.View;

    public string SavedAt => Path.Combine(Salvage.Output, DirectorySalvage.ReportName);

    /// <summary>
    /// Whether the cluster had detected corruption in this member's data and had not rebuilt the member yet.
    /// </summary>
    public bool HadCorruptAlarm => Salvage.Identity is { } owner && View.Cluster.Diverged.Contains(owner.Member);

    public void Write(TextWriter output)
    {
        var report = new InspectionReport(output);
        report.Section(
            "SOURCE",
            $"{Salvage.Source}: {Salvage.Identity?.ToString() ?? "unknown member"} (not modified)"
        );
        report.Section(
            "DAMAGE",
            Truncate([.. Salvage.Damage.Select(Describe)]).DefaultIfEmpty("none found in the data")
        );
        report.Section("RECOVERED", Recovered());
        report.Section("LOST", Lost().DefaultIfEmpty("nothing"));
        report.Section("UNVERIFIED", Unverified());
        report.Section("WARNING", Warnings());
        report.Section("OUTPUT", Result());
    }

    string Describe(FileDamage damage) => $"{Path.GetRelativePath(Salvage.Source, damage.Path)}: {damage.Problem}";

    IEnumerable<string> Recovered() =>
        [
            $"up to term {Salvage.State.Term}, index {Salvage.State.Index}, revision {View.Revision}",
            $"{View.KeyCount} keys, {Restored.Leases} leases, {View.Auth.Users.Count} users,"
                + $" {View.Auth.Roles.Count} roles; authentication is {(View.Auth.Enabled ? "enabled" : "disabled")}",
            .. SnapshotReport.DescribeTenants(Restored),
        ];

    IEnumerable<string> Lost()
    {
        var entries = Losses.Entries.Select(lost =>
            lost.Last is { } last
                ? $"log entries {lost.First} to {last}, after revision {lost.AfterRevision}"
                : $"any log entries from {lost.First} onward, that is, all writes after revision {lost.AfterRevision}"
        );
        foreach (var line in Truncate([.. entries]))
            yield return line;
        if (Losses.Entries.Count > 0)
            yield return "The lost entries may have changed any key, lease, user or role that was not overwritten"
                + " later.";
        if (!Losses.UsesRepairedDatabase)
            yield break;
        yield return "The database is damaged, and its repair cannot determine what was lost. The result may be"
            + " incomplete and stale.";
        yield return "Verify the users, roles, tenants and the authentication setting before clients connect.";
        yield return $"Keys that are attached to a lost lease expire after {RestoreOptions.LostLeaseSeconds} s.";
    }

    IEnumerable<string> Unverified() =>
        Losses.UnverifiedKeys switch
        {
            null => ["all keys; any key may be missing or have a stale value, and deleted keys may have reappeared"],
            [] => [],
            var keys =>
            [
                $"{keys.Count} keys may have stale values or may be incorrectly present or absent; verify them:",
                .. Truncate([.. keys.Select(key => "  " + Printable(key))]),
            ],
        };

    IEnumerable<string> Warnings()
    {
        if (View.Cluster.Members.Count > 1)
            yield return $"The source was one of {View.Cluster.Members.Count} members. The other members may have later"
                + $" writes, so salvage each of them and compare the reports.";
        if (Losses.IsEmpty && IsCompacted)
        {
            yield return "No data was lost from this directory, but clients may have observed later writes, so the"
                + " revision was bumped.";
            yield return "If there were no later writes, salvage again with --bump-revision 0 to keep the history.";
        }
        if (HadCorruptAlarm)
            yield return "This member had a CORRUPT alarm. If possible, use another member's data instead.";
    }

    IEnumerable<string> Result() =>
        [
            $"{Salvage.Output}: {Identity}, named {Member.Name}, at {string.Join(',', Member.PeerUrls)}",
            IsCompacted ? $"The new revision is at least {Restored.Revision}, and is compacted so that watchers resync."
            : View.CompactionPoints.Highest > View.HistoryFloors.Lowest
                ? $"The revision is {Restored.Revision}, and the history before {View.CompactionPoints.Highest} is"
                    + $" removed."
            : $"The revision is {Restored.Revision}, and the history is unchanged.",
            $"The full report is in {SavedAt}.",
            $"Start the member with its usual flags and --data-dir {Salvage.Output}, without --wal-dir.",
            "Keep all former members stopped, even if the cluster and member IDs are unchanged.",
        ];

    static IEnumerable<string> Truncate(IReadOnlyList<string> lines) =>
        lines.Count <= MaxItemsShown
            ? lines
            : [.. lines.Take(MaxItemsShown), $"  and {lines.Count - MaxItemsShown} more in the full report"];

    /// <summary>
    /// Escapes all bytes other than printable ASCII, so that a key cannot inject terminal control sequences.
    /// </summary>
    public static string Printable(ByteString key)
    {
        var text = new StringBuilder();
        foreach (var b in key.Span)
            text.Append(b is >= (byte)' ' and <= (byte)'~' and not (byte)'\\' ? ((char)b).ToString() : $"\\x{b:x2}");
        return text.ToString();
    }
}
