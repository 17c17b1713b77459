using System.Text.RegularExpressions;
using Xunit;

namespace Store.Backup.Tests;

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

    [Theory]
    [InlineData("installation.md", "store.service")]
    [InlineData("security.md", "store.service")]
    [InlineData("backup-and-restore.md", "store-agent.service")]
    public void The_systemd_units_in_the_documentation_are_valid(string page, string name)
    {
        Prerequisite.RequireTier2("systemd-analyze");
        var unit = Assert.Single(Unit().Matches(File.ReadAllText(Repository.At("store/docs", page))));
        Assert.Equal(name, unit.Groups[1].Value);
        var directory = Directory.CreateTempSubdirectory("units-");
        try
        {
            var file = Path.Combine(directory.FullName, name);
            File.WriteAllText(
                file,
                unit.Groups[2].Value.Replace("/opt/store/store", "/bin/true", StringComparison.Ordinal)
            );
            var result = Shell.Run("/usr/bin/systemd-analyze", "verify", "--man=no", file);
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
