using System.Text.RegularExpressions;
using Xunit;

namespace Architecture.Tests;

/// <summary>What keeps the tree readable for somebody who sees it for the first time.</summary>
public sealed partial class TreeTests
{
    [Fact]
    public void No_folder_is_a_drawer_for_everything()
    {
        string[] drawers =
        [
            "Common",
            "Utils",
            "Util",
            "Utilities",
            "Helpers",
            "Helper",
            "Manager",
            "Managers",
            "Misc",
            "Shared",
        ];
        var found = Repository
            .SourceFiles("*.cs")
            .SelectMany(file => Repository.Relative(file).Split('/'))
            .Where(part => drawers.Contains(part, StringComparer.OrdinalIgnoreCase));
        Assert.Empty(found.Distinct());
    }

    [Fact]
    public void Nothing_points_to_a_place_on_somebodys_machine()
    {
        string[] patterns = ["*.cs", "*.md", "*.yaml", "*.json", "*.csproj", "*.props", "Makefile", "Dockerfile.*"];
        var found =
            from pattern in patterns
            from file in Repository.SourceFiles(pattern)
            where !file.EndsWith("packages.lock.json", StringComparison.Ordinal)
            from line in File.ReadLines(file)
            where HomePath().IsMatch(line)
            select $"{Repository.Relative(file)}: {line.Trim()}";
        Assert.Empty(found);
    }

    [Fact]
    public void Nothing_unfinished_is_left_in_the_product()
    {
        var found =
            from file in Repository.SourceFiles("*.cs")
            where !Repository.Relative(file).StartsWith("tests/", StringComparison.Ordinal)
            from line in File.ReadLines(file)
            where Unfinished().IsMatch(line)
            select $"{Repository.Relative(file)}: {line.Trim()}";
        Assert.Empty(found);
    }

    /// <summary>Such as a paragraph of a contract, also where a line ends between word and number.</summary>
    [Fact]
    public void Comments_cite_nothing_that_a_reader_does_not_have()
    {
        var found =
            from file in Repository.SourceFiles("*.cs").Concat(Repository.SourceFiles("*.md"))
            from Match citation in Citation().Matches(File.ReadAllText(file))
            select $"{Repository.Relative(file)}: {citation.Value}";
        Assert.Empty(found);
    }

    /// <summary>CSharpier wraps code, but neither texts nor comments. Tables of pages may be wider.</summary>
    [Fact]
    public void Code_and_prose_end_by_column_120()
    {
        var found =
            from lines in Repository
                .SourceFiles("*.cs")
                .Select(file => (file, Lines: File.ReadLines(file)))
                .Concat(Repository.SourceFiles("*.md").Select(file => (file, Lines: Prose(File.ReadLines(file)))))
            from line in lines.Lines
            where line.Length > 120
            select $"{Repository.Relative(lines.file)}: {line.Trim()}";
        Assert.Empty(found);
    }

    /// <summary>Without tables, headings and what stands in fences, and without commands: they are one word.</summary>
    static IEnumerable<string> Prose(IEnumerable<string> lines)
    {
        var fenced = false;
        foreach (var line in lines)
        {
            var text = line.TrimStart();
            var fence = text.StartsWith("```", StringComparison.Ordinal);
            fenced ^= fence;
            if (!fenced && !fence && text is not ['|' or '#' or '`' or '!' or '<', ..])
                yield return line;
        }
    }

    [GeneratedRegex(@"(^|[\s""'=(])/(home|Users|work)/\w")]
    private static partial Regex HomePath();

    [GeneratedRegex(@"\b(contract|design)[\s/]+[A-Z]?\d|\(S\d+[,)]")]
    private static partial Regex Citation();

    [GeneratedRegex(@"NotImplementedException|\bTODO\b|\bFIXME\b|\bHACK\b")]
    private static partial Regex Unfinished();
}
