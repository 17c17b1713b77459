using System.Text.RegularExpressions;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Keeps a command from being added to a guide without a test that runs it.</summary>
public sealed partial class GuideCoverageTests
{
    [Theory]
    [InlineData(nameof(Guide.Recovery))]
    [InlineData(nameof(Guide.Backups))]
    [InlineData(nameof(Guide.Standby))]
    [InlineData(nameof(Guide.Shadow))]
    [InlineData(nameof(Guide.Migration))]
    public void A_test_follows_every_command_of_the_guide(string name)
    {
        var guide = (Guide)typeof(Guide).GetField(name)!.GetValue(null)!;
        var followed = Repository
            .SourceFiles("*.cs", Repository.At("tests/Kubernetes.Tests/Recovery"))
            .SelectMany(file => Selection().Matches(File.ReadAllText(file)))
            .Where(selection => selection.Groups["guide"].Value == name)
            .Select(selection => guide.Find(Regex.Unescape(selection.Groups["text"].Value)));
        Assert.Empty(guide.Scripts.Except(followed));
    }

    [GeneratedRegex(
        @"(?<guide>Recovery|Backups|Standby|Shadow|Migration)\.Find\(\s*""(?<text>(?:[^""\\]|\\.)+)""",
        default,
        1000
    )]
    private static partial Regex Selection();
}
