using System.Text.RegularExpressions;

namespace Architecture.Tests;

/// <summary>Finds the terms that Terminology.txt rejects. That file documents its own format.</summary>
sealed class WordList
{
    const string AllowPrefix = "allow ";

    readonly (Regex Pattern, string Advice)[] rules;
    readonly Regex anyRule;
    readonly Regex allowed;

    public WordList(IReadOnlyList<string> lines)
    {
        var entries = lines
            .Where(line => line is not ("" or ['#', ..]))
            .ToLookup(line => line.StartsWith(AllowPrefix, StringComparison.Ordinal));
        var rejected = entries[false].Select(line => line.Split(" => ")).ToList();
        rules = [.. rejected.Select(rule => (Compile([rule[0]], RegexOptions.None), rule[1]))];
        anyRule = Compile(rejected.Select(rule => rule[0]), RegexOptions.Compiled);
        allowed = Compile(entries[true].Select(line => line[AllowPrefix.Length..]), RegexOptions.Compiled);
    }

    /// <summary>Returns each rejected term with its one-based line number and the suggested replacement.</summary>
    public IEnumerable<(int Line, string Term, string Advice)> Check(string text)
    {
        var remaining = allowed.Replace(text, match => new([.. match.Value.Select(c => c == '\n' ? c : '|')]));
        return from match in anyRule.Matches(remaining)
            select (
                remaining.AsSpan(0, match.Index).Count('\n') + 1,
                match.Value,
                rules.First(rule => rule.Pattern.IsMatch(match.Value)).Advice
            );
    }

    // A space in a pattern also matches a line break, a comment marker, and the underscores in a test name.
    static Regex Compile(IEnumerable<string> patterns, RegexOptions options) =>
        new(
            $"(?<![a-z0-9])(?:{string.Join('|', patterns).Replace(" ", @"[\s/#_]+")})(?![a-z0-9])",
            options | RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture,
            Regex.InfiniteMatchTimeout
        );
}
