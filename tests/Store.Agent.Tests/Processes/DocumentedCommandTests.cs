using System.Text.RegularExpressions;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>
/// Validates the systemd units and commands in the store's documentation. Tests cannot run these examples, because they
/// require systemd or a real bucket.
/// </summary>
[Tier2]
public sealed partial class DocumentedCommandTests
{
    [Theory]
    [InlineData("agent")]
    [InlineData("snapshot restore")]
    public void Every_flag_used_in_the_documentation_exists(string command)
    {
        var help = Shell.Run(Binaries.Store, [.. command.Split(' '), "--help"]).Succeeded().Output;
        var documentedFlags = Directory
            .GetFiles(Path.Combine(Repository.Root, "store/docs"), "*.md")
            .Where(page => Path.GetFileName(page) != "reference.md")
            .SelectMany(page => Commands().Matches(File.ReadAllText(page)))
            .Where(found => found.Groups[1].Value == command)
            .SelectMany(found => Flag().Matches(found.Value).Select(flag => flag.Value))
            .ToHashSet();
        Assert.Contains("--s3-cacert", documentedFlags);
        Assert.All(documentedFlags, flag => Assert.Matches($@"{flag}\b(?!-)", help));
    }

    [Fact]
    public void The_systemd_units_in_the_documentation_are_valid()
    {
        Prerequisite.RequireTier2("systemd-analyze");
        var directory = Directory.CreateTempSubdirectory("units-");
        try
        {
            var units = new[] { "installation.md", "backup-and-restore.md" }
                .SelectMany(page => Unit().Matches(File.ReadAllText(Path.Combine(Repository.Root, "store/docs", page))))
                .Select(found => (Name: found.Groups[1].Value, Text: found.Groups[2].Value))
                .ToList();
            Assert.Equal(["store.service", "store-agent.service"], units.Select(unit => unit.Name));
            foreach (var (name, text) in units)
                File.WriteAllText(
                    Path.Combine(directory.FullName, name),
                    text.Replace("/opt/store/store", "/bin/true", StringComparison.Ordinal)
                );
            var result = Shell.Run(
                "/usr/bin/systemd-analyze",
                ["verify", "--man=no", .. units.Select(unit => Path.Combine(directory.FullName, unit.Name))]
            );
            Assert.DoesNotContain(directory.FullName, result.Succeeded().Error, StringComparison.Ordinal);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    /// <summary>Matches a command, including its continuation lines.</summary>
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
