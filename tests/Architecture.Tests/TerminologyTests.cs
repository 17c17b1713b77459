using Xunit;

namespace Architecture.Tests;

/// <summary>Checks documentation, strings, comments and test names against Terminology.txt.</summary>
public sealed class TerminologyTests
{
    const string WordListPath = "tests/Architecture.Tests/Terminology.txt";

    static readonly WordList Words = new(File.ReadAllLines(Path.Combine(Repository.Root, WordListPath)));

    /// <summary>Path suffixes of third-party files, binary files, and the files that list rejected terms.</summary>
    static readonly string[] Exempt =
    [
        WordListPath,
        $"{nameof(TerminologyTests)}.cs",
        "lock.json",
        "Kubernetes/definitions.txt",
        "Pages/libraries.js",
        "Pages/licenses.txt",
        ".bin",
        ".png",
        ".tar.gz",
    ];

    [Fact]
    public void The_repository_uses_standard_terms()
    {
        var violations = (
            from file in Repository.SourceFiles("*")
            where !Exempt.Any(suffix => file.EndsWith(suffix, StringComparison.Ordinal))
            let text = File.ReadAllText(file)
            from found in Words.Check(Path.GetExtension(file) == ".cs" ? CSharpProse.Extract(text) : text)
            select $"{Repository.Relative(file)}:{found.Line}: \"{found.Term}\"; write: {found.Advice}"
        ).ToList();
        Assert.True(violations.Count == 0, string.Join('\n', violations.Prepend($"See {WordListPath}.")));
    }

    [Theory]
    [InlineData("// Nobody reads this.", "Nobody")]
    [InlineData("/// <summary>Signed by the authority.</summary>\nclass A;", "authority")]
    [InlineData("// The token is sent in\n// clear.", "in\n// clear")]
    [InlineData("var a = $\"{a} was refused\";", "refused")]
    [InlineData("var a = \"a volume\" + \" claim\";", "volume      claim")]
    [InlineData("void A_folder_is_created() { }", "folder")]
    [InlineData("var a = $\"{folder}\"; // The certificate authority of <see cref=\"Answered2\"/>.", null)]
    [InlineData("var a = \"connection refused\";", null)]
    [InlineData("// The task is masked.", null)]
    public void Rejected_terms_are_found_in_prose_but_not_in_code(string source, string? term) =>
        Assert.Equal(term, Words.Check(CSharpProse.Extract(source)).Select(found => found.Term).SingleOrDefault());

    [Fact]
    public void A_violation_reports_its_line_and_the_standard_term() =>
        Assert.Equal((3, "processor", "CPU"), Assert.Single(Words.Check("certificate\nauthority\nOne processor.")));
}
