using Google.Protobuf;
using Store.Cli.Invocations;
using Store.Cli.LocalConsole;
using Store.Cli.Suggestions;
using Store.Client;
using Store.Protocol.History;
using Xunit;
using static Store.Server.Tests.PastedCommands;

namespace Store.Server.Tests;

/// <summary>Tests that a suggested command parses back to what it was built from.</summary>
[AlsoInSoak(Shard.Compatibility)]
public sealed class SuggestedCommandTests
{
    static readonly string[] TargetOptions = ["--tenant", "--endpoints", "--cacert", "--password-file", "--user"];

    [Fact]
    public async Task A_random_restore_parses_back_to_its_selection_keyspace_and_cluster()
    {
        var random = new Random(Seeds.One());
        var cases = Enumerable.Range(0, 150).Select(_ => RandomCase(random)).ToList();
        var commands = cases.Select(each => Suggestions(each.Target).Restore(each.Selection)).ToList();
        Assert.All(commands, command => Assert.True(ShellWords.IsVisible(command), command));

        // Users add flags to the end of a suggestion.
        var pasted = await SplitAsync("bash", commands.Select(command => command + " --yes"));

        Assert.Equal(cases.Count, pasted.Length);
        foreach (var ((key, isPrefix, selection, target), arguments) in cases.Zip(pasted))
        {
            var parsed = Parse(arguments);
            Assert.Empty(parsed.Errors);
            Assert.Empty(parsed.UnmatchedTokens);
            Assert.Null(UserInput.FindSplitTime(parsed));
            var keys = new KeySelection(parsed.GetValue<string>("KEY")!, parsed.GetValue<bool>("--prefix"));
            Assert.Equal((key, isPrefix), (keys.Bytes, !keys.IsSingleKey));
            Assert.Equal(selection.Namespace, parsed.GetValue<string>("--namespace") ?? "");
            Assert.Equal(selection.Resources, parsed.GetValue<string[]>("--resource"));
            Assert.Equal($"{selection.At}", parsed.GetValue<string>("--at"));
            Assert.Equal(selection.OnlyDeleted, parsed.GetValue<bool>("--only-deleted"));
            Assert.Equal(target, TargetOptions.Select(name => $"{name}={parsed.GetValue<string>(name)}"));
            Assert.True(parsed.GetValue<bool>("--yes"));
        }
    }

    [Fact]
    public async Task A_random_tenant_name_parses_back()
    {
        var random = new Random(Seeds.One());
        List<string> names = ["-x", "--yes=1", "--x=", .. Enumerable.Range(0, 30).Select(_ => RandomText(random))];
        var pasted = await SplitAsync("bash", names.Select(name => Suggestions([]).Tenant("restore", name, "--at 4")));
        Assert.Equal(names, pasted.Select(arguments => Parse(arguments).GetValue<string>("NAME")));
    }

    [Theory]
    [InlineData("--user=root:secret", "", "--user root")]
    [InlineData("--user=a:b --password=secret", "", "--user a:b")]
    [InlineData("--user=root --password=secret", "ETCDCTL_PASSWORD_FILE=f", "--user root")]
    [InlineData("--endpoints=https://u:secret@a:1,http://b:2", "", "--endpoints https://a:1,http://b:2")]
    [InlineData("--insecure-transport=false", "ETCDCTL_USER=shop:secret", "--user shop --insecure-transport=false")]
    [InlineData("--tenant=shop", "ETCDCTL_ENDPOINTS=a:1", "--tenant shop --endpoints a:1")]
    public void A_suggestion_repeats_flags_and_variables_but_no_password(
        string flags,
        string variable,
        string expected
    ) => Assert.Equal($"store revert 7 {expected}", Suggestions(flags.Split(' '), variable).Revert(7));

    [Fact]
    public void Under_the_plugin_a_suggestion_starts_with_the_plugin_instead_of_its_temporary_socket()
    {
        const string Launcher = "kubectl storecluster store orders --namespace=shop --";
        var commands = Suggestions(
            ["--tenant=a"],
            $"{ShellWords.LauncherVariable}={Launcher}",
            "ETCDCTL_ENDPOINTS=unix:///s"
        );
        Assert.Equal($"{Launcher} revert 7 --tenant a", commands.Revert(7));
    }

    [Theory]
    [InlineData(1, "web", "/registry/ --namespace shop --resource secrets/web0 --at 4")]
    [InlineData(9, "web", "/registry/ --namespace shop --at 4 --until 20")]
    [InlineData(1, "a\0", "0x2F610030 --at 4")]
    public void The_console_suggests_the_command_of_the_summary(int causes, string name, string expected)
    {
        var group = new ChangeGroup
        {
            Type = ChangeGroup.Types.Type.Deletions,
            Kubernetes = true,
            Prefix = ByteString.CopyFromUtf8("/registry/"),
            Namespace = "shop",
            RestoreRevision = 4,
            LastRevision = 20,
        };
        for (var i = 0; i < causes; i++)
            group.Causes.Add(
                new GroupMember
                {
                    Key = ByteString.CopyFromUtf8($"/{name}{i}"),
                    Resource = "secrets",
                    Name = $"{name}{i}",
                }
            );
        var response = SyntaxRoute.Evaluate(
            new()
            {
                Restore = new() { Group = group },
                Target = new() { Endpoint = "https://a:1", User = "-it's" },
            },
            DateTimeOffset.UnixEpoch
        );
        Assert.Equal(
            $@"store restore {expected} --only-deleted --endpoints https://a:1 --user='-it'\''s'",
            response.Command
        );
    }

    static (ByteString Key, bool IsPrefix, UndoSelection Selection, string[] Target) RandomCase(Random random)
    {
        var isPrefix = random.Next(2) == 0;
        var key = isPrefix && random.Next(10) == 0 ? ByteString.Empty : RandomKey(random);
        var selection = new UndoSelection(isPrefix ? KeySelection.OfPrefix(key) : KeySelection.Of(key))
        {
            Namespace = random.Next(2) == 0 ? RandomText(random) : "",
            Resources = [.. Enumerable.Range(0, random.Next(3)).Select(_ => RandomText(random))],
            At = random.NextInt64(1, 3_000_000_000),
            OnlyDeleted = random.Next(2) == 0,
        };
        return (key, isPrefix, selection, [.. TargetOptions.Select(name => $"{name}={RandomText(random)}")]);
    }

    static SuggestedCommands Suggestions(string[] flags, params string[] variables) =>
        SuggestedCommands.For(Parse(["history", .. flags]), name =>
            variables.Select(each => each.Split('=', 2)).FirstOrDefault(pair => pair[0] == name)?[1]
        );
}
