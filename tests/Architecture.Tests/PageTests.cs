using System.Text.RegularExpressions;
using Xunit;

namespace Architecture.Tests;

/// <summary>Checks the links in and to the documentation.</summary>
public sealed partial class PageTests
{
    [Fact]
    public void Every_link_points_to_an_existing_page_and_heading() =>
        Assert.Empty(
            from page in Repository.SourceFiles("*.md")
            from link in Link().Matches(WithoutBlocks(File.ReadAllText(page)))
            let target = link.Groups[1].Value
            where !target.Contains("://", StringComparison.Ordinal) && !Exists(page, target.Split('#'))
            select $"{Repository.Relative(page)}: {target}"
        );

    [Fact]
    public void Every_page_that_the_code_or_chart_refers_to_exists() =>
        Assert.Empty(
            from pattern in new[] { "*.cs", "*.yaml", "*.tpl", "NOTES.txt" }
            from file in Repository.SourceFiles(pattern)
            from path in PagePath().Matches(File.ReadAllText(file))
            where !Exists(Path.Combine(Repository.Root, "README.md"), path.Value.Split('#'))
            select $"{Repository.Relative(file)}: {path.Value}"
        );

    static bool Exists(string page, string[] target)
    {
        var file = target[0].Length == 0 ? page : Path.Combine(Path.GetDirectoryName(page)!, target[0]);
        return target.Length == 1
            ? Path.Exists(file)
            : File.Exists(file) && Anchors(File.ReadAllText(file)).Contains(target[1]);
    }

    /// <summary>Returns the anchors that GitHub generates for the headings of a page.</summary>
    static IEnumerable<string> Anchors(string text) =>
        Heading()
            .Matches(WithoutBlocks(text))
            .Select(heading =>
                NonAnchorCharacter().Replace(heading.Groups[1].Value.ToLowerInvariant(), "").Replace(' ', '-')
            );

    static string WithoutBlocks(string text) => Block().Replace(text, "\n");

    [GeneratedRegex("^```.*?^```|<!--.*?-->", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"\]\(([^)\s]+)\)")]
    private static partial Regex Link();

    [GeneratedRegex(@"\b(store|operator)/docs/[\w/-]+\.md(#[\w-]+)?")]
    private static partial Regex PagePath();

    [GeneratedRegex(@"^#+ (.*)$", RegexOptions.Multiline)]
    private static partial Regex Heading();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex NonAnchorCharacter();
}
