using Store.Commands.Inspect;

namespace Store.Commands.Recover;

/// <summary>The output of `store recover`.</summary>
static class RecoveryReport
{
    public static void Explain(RecoveryCandidate candidate, TextWriter output)
    {
        var report = new InspectionReport(output);
        report.Section("DIRECTORY", candidate.Directory);
        report.Section("MEMBER", $"{candidate.Name}, {candidate.Identity}");
        report.Section(
            "HAS",
            $"term {candidate.LastTerm}, index {candidate.LastIndex}, revision {candidate.Revision},"
                + $" {candidate.Keys} keys"
        );
        report.Line($"last write {InspectionReport.Moment(candidate.LastWrite)}");
        if (!candidate.Others.Any())
            return;
        report.Section(
            "MISSING",
            candidate.Others.Select(other =>
                $"{RecoveryCandidate.NameOf(other)} ({string.Join(", ", other.PeerUrls)}): will be removed"
            )
        );
        report.Section("LOST", "What only they had: all that was written later, and perhaps the newest writes before.");
        report.Line("If another disk can still be read, compare them first: store recover --data-dir A --data-dir B");
    }

    /// <param name="candidates">The best first.</param>
    public static void Compare(
        IReadOnlyList<RecoveryCandidate> candidates,
        IReadOnlyList<(string Directory, string Reason)> unusable,
        TextWriter output
    )
    {
        output.WriteLine(
            $"{"MEMBER", -12} {"TERM", 6} {"INDEX", 12} {"REVISION", 12} {"KEYS", 10}  {"LAST WRITE", -20}  DIRECTORY"
        );
        foreach (var one in candidates)
        {
            output.WriteLine(
                $"{one.Name, -12} {one.LastTerm, 6} {one.LastIndex, 12} {one.Revision, 12} {one.Keys, 10}"
                    + $"  {InspectionReport.Moment(one.LastWrite), -20}  {one.Directory}"
            );
        }
        foreach (var (directory, _) in unusable)
            output.WriteLine($"{"(unusable)", -12} {"-", 6} {"-", 12} {"-", 12} {"-", 10}  {"-", -20}  {directory}");
        foreach (var (_, reason) in unusable)
            output.WriteLine($"Unusable: {reason}");
        if (unusable.Count > 0 && candidates.Count > 0)
            output.WriteLine(
                "An unusable directory may hold later writes. To check, salvage it and compare the index."
            );
        output.WriteLine(Recommendation(candidates));
    }

    static string Recommendation(IReadOnlyList<RecoveryCandidate> candidates)
    {
        if (candidates is not [var best, ..])
            return "No directory is usable. Restore a backup, or use `store salvage`.";
        var command = $"store recover --data-dir {best.Directory}";
        if (candidates.Count == 1)
            return $"Only {best.Name} is usable. Go on with it: {command}";
        return candidates.All(one => (one.LastTerm, one.LastIndex) == (best.LastTerm, best.LastIndex))
            ? $"The usable directories have the same. Go on with any: {command}"
            : $"{best.Name} has the most. Go on with it: {command}";
    }
}
