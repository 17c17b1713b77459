using System.Text.RegularExpressions;
using LocalCluster;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>Units and commands of the store's pages that no test can run, since they need systemd or somebody's
/// bucket.</summary>
public sealed partial class PageFlagTests
{
    [Theory]
    [InlineData("agent")]
    [InlineData("snapshot restore")]
    public void Flags_that_pages_give_a_command_are_there(string command)
    {
        var help = Shell.Run(Binaries.Store, [.. command.Split(' '), "--help"]).Succeeded().Output;
        var given = Directory
            .GetFiles(Path.Combine(Binaries.RepositoryRoot, "store/docs"), "*.md")
            .Where(page => Path.GetFileName(page) != "reference.md")
            .SelectMany(page => Commands().Matches(File.ReadAllText(page)))
            .Where(found => found.Groups[1].Value == command)
            .SelectMany(found => Flag().Matches(found.Value).Select(flag => flag.Value))
            .ToHashSet();
        Assert.Contains("--s3-cacert", given);
        Assert.All(given, flag => Assert.Matches($@"{flag}\b(?!-)", help));
    }

    [Fact]
    public void Units_of_pages_are_what_systemd_takes()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/systemd-analyze"), "systemd-analyze is missing: install systemd");
        var folder = Directory.CreateTempSubdirectory("units-");
        try
        {
            var units = new[] { "install.md", "backup.md" }
                .SelectMany(page =>
                    Unit().Matches(File.ReadAllText(Path.Combine(Binaries.RepositoryRoot, "store/docs", page)))
                )
                .Select(found => (Name: found.Groups[1].Value, Text: found.Groups[2].Value))
                .ToList();
            Assert.Equal(["store.service", "store-agent.service"], units.Select(unit => unit.Name));
            foreach (var (name, text) in units)
                File.WriteAllText(
                    Path.Combine(folder.FullName, name),
                    text.Replace("/opt/store/store", "/bin/true", StringComparison.Ordinal)
                );
            var said = Shell.Run(
                "/usr/bin/systemd-analyze",
                ["verify", "--man=no", .. units.Select(unit => Path.Combine(folder.FullName, unit.Name))]
            );
            Assert.DoesNotContain(folder.FullName, said.Succeeded().Error, StringComparison.Ordinal);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>With the lines that it goes on in.</summary>
    [GeneratedRegex(@"store (agent|snapshot restore) (?:.*\\\n)*.*")]
    private static partial Regex Commands();

    [GeneratedRegex(@"(?<=\s)--[a-z][a-z0-9-]+")]
    private static partial Regex Flag();

    [GeneratedRegex(
        @"/etc/systemd/system/([\w-]+\.service)`.*?^```\n(\[Unit\].*?)^```",
        RegexOptions.Multiline | RegexOptions.Singleline
    )]
    private static partial Regex Unit();
}
