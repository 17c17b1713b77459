using Xunit;

namespace Architecture.Tests;

/// <summary>
/// Walks all commands of <c>store</c> and of the kubectl plugin, and checks that a concept has one flag name and that a
/// flag name has one meaning.
/// </summary>
[Tier2]
public sealed class VocabularyTests
{
    /// <summary>The flags of etcdctl that select the cluster.</summary>
    static readonly string[] EndpointFlags =
    [
        "--endpoints",
        "--insecure-transport",
        "--discovery-srv",
        "--discovery-srv-name",
        "--insecure-discovery",
    ];

    /// <summary>The other connection flags of etcdctl, and --password-file.</summary>
    static readonly string[] SettingFlags =
    [
        "--cacert",
        "--cert",
        "--key",
        "--insecure-skip-tls-verify",
        "--user",
        "--password",
        "--password-file",
        "--dial-timeout",
        "--command-timeout",
        "--keepalive-time",
        "--keepalive-timeout",
        "--max-request-bytes",
        "--max-recv-bytes",
    ];

    /// <summary>The commands that work on files. Every other command of <c>store</c> calls a member.</summary>
    static readonly string[] LocalCommands =
    [
        "backup-sets",
        "version",
        "completion",
        "snapshot",
        "debug",
        "inspect",
        "recover",
        "salvage",
    ];

    /// <summary>The commands whose member is the local one, or the source in --from.</summary>
    static readonly string[] FixedMemberCommands = ["agent", "migrate", "kubeadm"];

    static IEnumerable<(string Command, HelpFlag Flag)> AllFlags =>
        HelpPage.All.SelectMany(page => page.Flags.Select(flag => (page.Command, flag)));

    [Fact]
    public void The_walk_finds_the_commands_of_both_programs()
    {
        Assert.True(Page("store tenant move").Has("--from"));
        Assert.True(Page("kubectl storecluster console").Has("--member"));
    }

    [Fact]
    public void A_flag_has_no_second_long_name() =>
        Assert.Empty(
            from each in AllFlags
            where each.Flag.Names.Count(name => name.StartsWith("--", StringComparison.Ordinal)) > 1
            select $"{each.Command} {each.Flag.Name}"
        );

    /// <summary>The name of the value, such as WHEN or URLS, identifies what a flag means.</summary>
    [Fact]
    public void A_flag_has_the_same_aliases_and_the_same_kind_of_value_in_every_command() =>
        Assert.Empty(
            from each in AllFlags
            group each.Flag by each.Flag.Name into uses
            let aliases = uses.Select(flag => string.Join(' ', flag.Names)).Distinct()
            let takesValue = uses.Select(flag => flag.Value.Length > 0).Distinct()
            let values = uses.Select(flag => flag.Value).Where(IsSpecific).Distinct()
            where aliases.Count() > 1 || takesValue.Count() > 1 || values.Count() > 1
            select $"{string.Join(" or ", aliases)}: {string.Join(" or ", values)}"
        );

    [Theory]
    [InlineData("WHEN", "--at", "--since", "--until")]
    [InlineData("LOCATION", "--location", "--second-location")]
    [InlineData("PASSWORD", "--password")]
    public void A_kind_of_value_belongs_to_its_flags(string value, params string[] flags) =>
        Assert.Equal(
            flags,
            AllFlags.Where(each => each.Flag.Value == value).Select(each => each.Flag.Name).Distinct().Order()
        );

    [Theory]
    [InlineData("--at", "^--(to|time|revision|point)(-time|-revision)?$")]
    [InlineData("--promote", "^--(switch|cut-?over|fail-?over)")]
    [InlineData("--endpoints", "^--(endpoint|urls?)$")]
    [InlineData("--s3-* or --azure-*", "^--(storage|bucket|object-store)")]
    [InlineData("--backup-set", "^--backup-cluster")]
    [InlineData("--yes", "^--(confirm|assume-yes|no-prompt)")]
    [InlineData("--output", "^--(format|json)$")]
    public void A_concept_has_no_synonym(string name, string synonyms) =>
        Assert.Empty(
            from each in AllFlags
            where System.Text.RegularExpressions.Regex.IsMatch(each.Flag.Name, synonyms)
            select $"{each.Command} {each.Flag.Name}: use {name}"
        );

    [Fact]
    public void Only_the_commands_that_mirror_etcdutl_use_its_name_for_the_output_format() =>
        Assert.Equal(
            ["store snapshot export", "store snapshot restore", "store snapshot status"],
            HelpPage.All.Where(page => page.Has("--write-out")).Select(page => page.Command).Order()
        );

    [Fact]
    public void Every_client_command_has_all_connection_flags() =>
        Assert.Empty(
            from page in HelpPage.All
            let words = page.Command.Split(' ')
            where words[0] == "store" && !LocalCommands.Contains(words[1])
            // A shadow's pod outlives the command, so both use kubeadm's certificates.
            where words is not [_, "kubeadm", "shadow", ..]
            where words is not [_, "backup", "copy"]
            from flag in FixedMemberCommands.Contains(words[1]) ? SettingFlags : SettingFlags.Concat(EndpointFlags)
            where !page.Has(flag)
            select $"{page.Command} lacks {flag}"
        );

    [Fact]
    public void Every_client_command_that_prints_a_response_can_print_JSON() =>
        Assert.Equal(
            ["store console"],
            HelpPage.All.Where(page => page.Has("--discovery-srv") && !page.Has("-o")).Select(page => page.Command)
        );

    [Theory]
    [InlineData("store restore")]
    [InlineData("store revert")]
    [InlineData("store recover")]
    [InlineData("store backup expire")]
    [InlineData("store tenant delete")]
    [InlineData("store tenant restore")]
    [InlineData("store tenant import")]
    [InlineData("store tenant unfence")]
    [InlineData("store standby promote")]
    [InlineData("store standby rejoin")]
    [InlineData("store kubeadm migrate")]
    [InlineData("store kubeadm rollback")]
    [InlineData("kubectl storecluster replace-member")]
    [InlineData("kubectl storecluster restore-cluster")]
    [InlineData("kubectl storecluster restore-tenant")]
    public void A_command_that_can_lose_data_has_the_confirmation_flag(string command) =>
        Assert.True(Page(command).Has("--yes"));

    static HelpPage Page(string command) => Assert.Single(HelpPage.All, page => page.Command == command);

    /// <summary>Member flags have the value name VALUE, and a lowercase value name only repeats the flag.</summary>
    static bool IsSpecific(string value) => value is not ("" or "VALUE") && !value.Any(char.IsLower);
}
