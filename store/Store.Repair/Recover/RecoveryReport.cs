using Store.Client;
using Store.Repair.Inspect;

namespace Store.Repair.Recover;

/// <summary>Writes the output of <c>store recover</c>.</summary>
static class RecoveryReport
{
    public static void Explain(RecoveryCandidate candidate, TextWriter output)
    {
        var report = new InspectionReport(output);
        report.Section("DIRECTORY", candidate.Directory);
        report.Section("MEMBER", $"{candidate.Name}, {candidate.Identity}");
        report.Section(
            "STATE",
            $"term {candidate.LastTerm}, index {candidate.LastIndex}, revision {candidate.Revision},"
                + $" {candidate.Keys} keys"
        );
        report.Line($"last write {InspectionReport.FormatTime(candidate.LastWrite)}");
        if (!candidate.Others.Any())
            return;
        report.Section(
            "MISSING",
            candidate.Others.Select(other =>
                $"{RecoveryCandidate.NameOf(other)} ({string.Join(", ", other.PeerUrls)}): will be removed"
            )
        );
        report.Section(
            "LOST",
            "Writes stored only on the other members: all writes after this member failed, and possibly the last few"
                + " before it failed."
        );
        report.Line(
            "If another member's data directory is readable, compare the two first: store recover --data-dir A"
                + " --data-dir B"
        );
    }

    /// <summary>Writes a comparison table and a recommendation.</summary>
    /// <param name="candidates">The usable directories, most up to date first.</param>
    public static void Compare(
        IReadOnlyList<RecoveryCandidate> candidates,
        IReadOnlyList<(string Directory, string Reason)> unusable,
        TextWriter output
    )
    {
        output.WriteLine(
            $"{"MEMBER", -12} {"TERM", 6} {"INDEX", 12} {"REVISION", 16} {"KEYS", 10}  {"LAST WRITE", -20}  DIRECTORY"
        );
        foreach (var one in candidates)
        {
            output.WriteLine(
                $"{one.Name, -12} {one.LastTerm, 6} {one.LastIndex, 12} {one.Revision, 16} {one.Keys, 10}"
                    + $"  {InspectionReport.FormatTime(one.LastWrite), -20}  {one.Directory}"
            );
        }
        foreach (var (directory, _) in unusable)
            output.WriteLine($"{"(unusable)", -12} {"-", 6} {"-", 12} {"-", 16} {"-", 10}  {"-", -20}  {directory}");
        foreach (var (_, reason) in unusable)
            output.WriteLine($"Unusable: {reason}");
        if (unusable.Count > 0 && candidates.Count > 0)
            output.WriteLine(
                "An unusable directory may contain later writes. To check, run `store salvage` on it and compare the"
                    + " recovered index with the INDEX column."
            );
        output.WriteLine(Recommendation(candidates));
    }

    static string Recommendation(IReadOnlyList<RecoveryCandidate> candidates)
    {
        if (candidates is not [var best, ..])
            return "No directory is usable. Restore a backup, or use `store salvage`.";
        var command = $"store recover {ShellWords.Flag("--data-dir", best.Directory)}";
        if (candidates.Count == 1)
            return $"Only {best.Name} is usable. To recover from it, run: {command}";
        return candidates.All(one => (one.LastTerm, one.LastIndex) == (best.LastTerm, best.LastIndex))
            ? $"The usable directories are equally up to date. To recover from one of them, run: {command}"
            : $"{best.Name} is the most up to date. To recover from it, run: {command}";
    }
}
