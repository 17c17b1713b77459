using System.Text.Json;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Runs etcd's command-line client against one member. The tests use version 3.5 and version 3.4, which is still widely
/// installed.
/// </summary>
[Tier2]
public class EtcdctlTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("3.4")]
    [InlineData("3.5")]
    public async Task Keys_are_written_read_and_deleted(string version)
    {
        await using var store = await MemberProcess.StartSingleAsync();
        Assert.Equal("OK\n", await RunAsync(version, store, "put", "a", "1"));
        Assert.Equal(
            "OK\n1\n",
            (await RunAsync(version, store, "put", "a", "2", "--prev-kv")).Replace("a\n", "", StringComparison.Ordinal)
        );
        Assert.Equal("OK\n", await RunAsync(version, store, "put", "b", "3"));
        Assert.Equal("a\n2\nb\n3\n", await RunAsync(version, store, "get", "", "--from-key"));
        Assert.Equal(
            "b\na\n",
            await RunAsync(version, store, "get", "", "--from-key", "--order=DESCEND", "--sort-by=KEY", "--keys-only")
                .ContinueWith(t => t.Result.Replace("\n\n", "\n", StringComparison.Ordinal), TaskScheduler.Default)
        );
        Assert.Equal("a\n1\n", await RunAsync(version, store, "get", "a", "--rev=2"));
        Assert.Equal("a\n2\n", await RunAsync(version, store, "get", "a", "--consistency=s"));
        Assert.Equal("1\n", await RunAsync(version, store, "del", "a"));
        Assert.Equal("0\n", await RunAsync(version, store, "del", "a"));
        Assert.Equal(
            5,
            (await JsonAsync(version, store, "get", "b")).GetProperty("header").GetProperty("revision").GetInt64()
        );
    }

    [Theory]
    [InlineData("3.4")]
    [InlineData("3.5")]
    public async Task A_transaction_runs_the_branch_that_its_comparisons_select(string version)
    {
        await using var store = await MemberProcess.StartSingleAsync();
        const string txn = "value(\"a\") = \"1\"\n\nput a 2\nget a\n\nget b\n\n";
        await RunAsync(version, store, "put", "a", "1");
        Assert.Equal("SUCCESS\n\nOK\n\na\n2\n", await RunAsync(version, store, ["txn"], txn));
        Assert.Equal("FAILURE\n\n\n", (await RunAsync(version, store, ["txn"], txn)).TrimEnd('\n') + "\n\n\n");
    }

    [Theory]
    [InlineData("3.4")]
    [InlineData("3.5")]
    public async Task Reads_of_compacted_revisions_are_rejected_with_the_error_text_of_etcd(string version)
    {
        await using var store = await MemberProcess.StartSingleAsync();
        for (var i = 0; i < 4; i++)
            await RunAsync(version, store, "put", "a", $"{i}");
        Assert.Equal("compacted revision 4\n", await RunAsync(version, store, "compaction", "4", "--physical"));
        Assert.Contains(
            "etcdserver: mvcc: required revision has been compacted",
            await FailAsync(version, store, "get", "a", "--rev=3"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "etcdserver: mvcc: required revision is a future revision",
            await FailAsync(version, store, "get", "a", "--rev=99"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "etcdserver: mvcc: required revision has been compacted",
            await FailAsync(version, store, "compaction", "4"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "etcdserver: requested lease not found",
            await FailAsync(version, store, "put", "a", "b", "--lease=7b"),
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("3.4")]
    [InlineData("3.5")]
    public async Task Etcdctl_prints_the_member_list_status_and_hashes(string version)
    {
        await using var store = await MemberProcess.StartSingleAsync();
        await RunAsync(version, store, "put", "a", "1");
        var member = (await JsonAsync(version, store, "member", "list")).GetProperty("members")[0];
        Assert.Equal("one", member.GetProperty("name").GetString());
        Assert.Equal(store.ClientUrl, member.GetProperty("clientURLs")[0].GetString());
        var status = (await JsonAsync(version, store, "endpoint", "status"))[0].GetProperty("Status");
        Assert.Equal(member.GetProperty("ID").GetUInt64(), status.GetProperty("leader").GetUInt64());
        Assert.StartsWith("3.7.", status.GetProperty("version").GetString(), StringComparison.Ordinal);
        Assert.NotEqual(
            0u,
            (await JsonAsync(version, store, "endpoint", "hashkv"))[0]
                .GetProperty("HashKV")
                .GetProperty("hash")
                .GetUInt32()
        );
        Assert.True((await JsonAsync(version, store, "endpoint", "health"))[0].GetProperty("health").GetBoolean());
        Assert.Equal("", await RunAsync(version, store, "alarm", "list"));
        Assert.StartsWith(
            "Finished defragmenting etcd member",
            await RunAsync(version, store, "defrag"),
            StringComparison.Ordinal
        );
    }

    static Task<string> RunAsync(string version, MemberProcess store, params string[] arguments) =>
        RunAsync(version, store, arguments, null);

    static async Task<string> RunAsync(string version, MemberProcess store, string[] arguments, string? input)
    {
        var (code, output, error) = await Commands.RunAsync(
            Binaries.EtcdctlOf(version),
            ["--endpoints=" + store.ClientUrl, "--command-timeout=30s", "--dial-timeout=30s", .. arguments],
            input,
            Token,
            ("ETCDCTL_API", "3")
        );
        Assert.True(code == 0, error + output + store.Log());
        return output;
    }

    static async Task<string> FailAsync(string version, MemberProcess store, params string[] arguments)
    {
        var (code, output, error) = await Commands.RunAsync(
            Binaries.EtcdctlOf(version),
            ["--endpoints=" + store.ClientUrl, "--command-timeout=30s", "--dial-timeout=30s", .. arguments],
            null,
            Token,
            ("ETCDCTL_API", "3")
        );
        Assert.NotEqual(0, code);
        return error + output;
    }

    static async Task<JsonElement> JsonAsync(string version, MemberProcess store, params string[] arguments) =>
        JsonElement.Parse(await RunAsync(version, store, [.. arguments, "--write-out=json"]));
}
