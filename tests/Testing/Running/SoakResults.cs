namespace Testing.Running;

/// <summary>Maintains tests/soak-results.md, which has one row with the last pass of each shard.</summary>
public static class SoakResults
{
    const string Page = "tests/soak-results.md";

    const string Introduction = """
        # Soak results

        `make soak` generates this page. Each row is the last pass of a [shard](README.md#tier-3-shards). A test whose
        shard has no pass is not evidence. Seeds are consecutive, and each test defines how many it runs.

        | Shard | Commit | Date | Minutes | Tests | First seed |
        |---|---|---|---|---|---|
        """;

    /// <summary>Returns the checked-out commit, or <c>null</c> if the source differs from it.</summary>
    public static string? CleanCommit() =>
        Git("status", "--porcelain", "--", ".", $":!{Page}") == "" ? Git("rev-parse", "--short=8", "HEAD") : null;

    /// <summary>Records a pass, unless the source was uncommitted or has changed during the run.</summary>
    /// <param name="commit">The <see cref="CleanCommit"/> at the start of the run.</param>
    public static void Record(Selection shard, string? commit, TimeSpan duration, int tests)
    {
        if (commit is null || commit != CleanCommit())
        {
            Console.WriteLine($"The pass was not recorded in {Page}, because the source was not that of one commit.");
            return;
        }
        var row =
            $"| `{shard}` | {commit} | {DateTime.UtcNow:yyyy-MM-dd}"
            + $" | {duration.TotalMinutes:F1} | {tests} | {Seeds.FirstNew} |";
        File.WriteAllText(Repository.At(Page), Render([row, .. File.ReadLines(Repository.At(Page))]));
    }

    /// <summary>Returns the page with the first of the given rows for each shard.</summary>
    public static string Render(IReadOnlyList<string> rows) =>
        $"{Introduction}\n"
        + string.Concat(
            from shard in Selection.Shards
            let start = $"| `{shard}` |"
            let row = rows.FirstOrDefault(each => each.StartsWith(start, StringComparison.Ordinal))
            select $"{row ?? $"{start} No pass | | | | |"}\n"
        );

    static string Git(params string[] arguments) => Shell.Run("git", arguments).Succeeded().Output.Trim();
}
