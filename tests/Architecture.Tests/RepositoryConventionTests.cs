using System.Text.RegularExpressions;
using Xunit;

namespace Architecture.Tests;

/// <summary>Checks the conventions that keep the repository readable for new contributors.</summary>
public sealed partial class RepositoryConventionTests
{
    [Fact]
    public void No_directory_has_a_catch_all_name()
    {
        string[] catchAllNames =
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
            .Where(part => catchAllNames.Contains(part, StringComparer.OrdinalIgnoreCase));
        Assert.Empty(found.Distinct());
    }

    [Fact]
    public void No_file_contains_a_path_from_a_developer_machine()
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
    public void The_product_contains_no_C()
    {
        string[] patterns = ["*.c", "*.h", "*.cc", "*.cpp"];
        var found = patterns
            .SelectMany(pattern => Repository.SourceFiles(pattern))
            .Select(file => Repository.Relative(file))
            .Where(file => !file.StartsWith("tests/", StringComparison.Ordinal));
        Assert.Empty(found);
    }

    [Fact]
    public void Product_code_contains_no_markers_of_unfinished_work()
    {
        var found =
            from file in Repository.SourceFiles("*.cs")
            where !Repository.Relative(file).StartsWith("tests/", StringComparison.Ordinal)
            from line in File.ReadLines(file)
            where UnfinishedWorkMarker().IsMatch(line)
            select $"{Repository.Relative(file)}: {line.Trim()}";
        Assert.Empty(found);
    }

    /// <summary>
    /// Detects citations of external documents, such as a section number of a design document. A citation is detected
    /// even if it spans a line break.
    /// </summary>
    [Fact]
    public void Comments_do_not_cite_documents_outside_the_repository()
    {
        var found =
            from file in Repository.SourceFiles("*.cs").Concat(Repository.SourceFiles("*.md"))
            from Match citation in Citation().Matches(File.ReadAllText(file))
            select $"{Repository.Relative(file)}: {citation.Value}";
        Assert.Empty(found);
    }

    /// <summary>CSharpier wraps code, but not strings or comments. Markdown tables may be wider.</summary>
    [Fact]
    public void Lines_of_code_and_prose_do_not_exceed_120_columns()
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

    /// <summary>
    /// Returns the lines of a page that can be wrapped. Skips tables, headings, fenced code blocks and lines that start
    /// with a command.
    /// </summary>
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
    private static partial Regex UnfinishedWorkMarker();
}
