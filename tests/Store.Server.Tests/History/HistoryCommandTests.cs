using System.Text.RegularExpressions;
using LocalCluster;
using Store.Protocol.Etcdserverpb;
using Xunit;
using static Store.Server.Tests.GuardedStore;

namespace Store.Server.Tests;

/// <summary>What somebody sees who has just deleted something: the commands of the terminal, on a real
/// member.</summary>
public sealed partial class HistoryCommandTests : IAsyncLifetime
{
    GuardedStore store = null!;

    (string, string)[] Environment =>
        [("ETCDCTL_ENDPOINTS", store.Process.Url), ("ETCDCTL_USER", "root:" + PasswordOf("root"))];

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Revisions 2 to 6.</summary>
    public async ValueTask InitializeAsync()
    {
        store = await GuardedStore.StartAsync();
        await PutAsync("a/db/pool", "20");
        await PutAsync("a/db/url", "http://db");
        await PutAsync("a/db/pool", "200");
        await store.Keys.DeleteRangeAsync(new() { Key = Text("a/db/url") }, store.Root, cancellationToken: Token);
        await PutAsync("a/new", "1");
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();

    [Fact]
    public async Task A_deleted_key_is_found_and_brought_back_and_that_is_undone()
    {
        Assert.Equal("- a/db/url  5  TIME   http://db\n", await RunAsync("history", "a/", "--deleted"));
        Assert.Equal(
            """
            a/  revision 3 (TIME) -> 6 (now): 1 changed, 1 deleted, 1 new
            ~ a/db/pool  4  TIME   20 -> 200
            - a/db/url   5  TIME   http://db
            + a/new      6  TIME   1

            """,
            await RunAsync("diff", "a/", "--from", "3")
        );
        Assert.Equal("http://db\n", await RunAsync("show", "a/db/url", "--at", "4"));
        Assert.Equal("http://db", await RunAsync("show", "a/db/url", "--at=4", "-o", "raw"));

        Assert.Equal(
            "Puts back 1 (a/db/url).\nRevision 7. To undo: store revert 7\n",
            await RunAsync("revert", "5", "--yes")
        );
        Assert.Equal("http://db\n", await RunAsync("show", "a/db/url", "--at", "0s"));
        Assert.Equal(
            "Deletes 1 (a/db/url).\nRevision 8. To undo: store revert 8\n",
            await RunAsync("revert", "7", "--yes")
        );
        // The key is gone, though the first deletion was undone.
        Assert.Equal(
            "There is nothing to write, keeps 1 newer key (a/db/url).\n"
                + "1 of them is deleted again, by revision 8: store revert 8\n",
            await RunAsync("revert", "5")
        );
    }

    [Fact]
    public async Task Nothing_is_written_without_a_yes()
    {
        const string plan =
            "~ a/db/pool  written TIME (4)   200 -> 20\n"
            + "+ a/db/url   deleted TIME (5)   http://db\n"
            + "Puts back 1, changes 1, keeps 1 newer key (a/new; --delete-new removes it).\n"
            + "To undo only the deletion: store revert 5\n";
        Assert.Equal(plan, await RunAsync("restore", "a/", "--to", "3", "--dry-run"));
        foreach (var answer in new[] { "", "n\n", "\n" })
            Assert.Equal(
                plan + "Write as one revision? [y/N] Nothing was written.\n",
                await RunAsync(answer, exitCode: 1, "restore", "a/", "--to", "3")
            );
        Assert.Equal(6, (await store.GetAsync("a", store.Root)).Header.Revision);
        Assert.Equal(
            plan + "Write as one revision? [y/N] Revision 7. To undo: store revert 7\n",
            await RunAsync("y\n", exitCode: 0, "restore", "a/", "--to", "3")
        );
    }

    /// <summary>Somebody has given one of many deleted keys a new value since.</summary>
    [Fact]
    public async Task A_plan_marks_what_was_written_after_the_deletion_and_names_what_it_keeps()
    {
        var keys = Enumerable.Range(1, 5).Select(i => $"b/{i}").ToArray();
        foreach (var key in keys)
            await PutAsync(key, "old");
        await store.Keys.DeleteRangeAsync(
            new() { Key = Text("b/"), RangeEnd = Text("b0") },
            store.Root,
            cancellationToken: Token
        );
        await PutAsync("b/2", "new");
        Assert.Equal(
            """
            + b/1  deleted TIME (12)   old
            ~ b/2  written TIME (13), after the deletion   new -> old
            + b/3  deleted TIME (12)   old
            + b/4  deleted TIME (12)   old
            + b/5  deleted TIME (12)   old
            Puts back 4, changes 1.
            To undo only the deletion: store revert 12

            """,
            await RunAsync("restore", "b/", "--to", "11", "--dry-run")
        );
        Assert.StartsWith(
            "Puts back 4 (b/1, b/3, b/4 and 1 more), keeps 1 newer key (b/2).\n",
            await RunAsync("revert", "12", "--yes"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Totals_alone_do_not_call_a_key_changed_that_got_the_same_value_again()
    {
        await PutAsync("a/db/pool", "200");
        Assert.Equal(
            "a/  revision 6 (TIME) -> 7 (now): 1 written again\n",
            await RunAsync("diff", "a/", "--from", "6", "--stat")
        );
    }

    /// <summary>Deleted by "etcdctl del a/db --prefix", and looked for by the same name.</summary>
    [Fact]
    public async Task A_folder_without_its_last_stroke_is_recognized()
    {
        const string hint = "There are keys below it: did you mean a/db/?\n";
        Assert.EndsWith(hint, await RunAsync("history", "a/db"), StringComparison.Ordinal);
        Assert.EndsWith(hint, await RunAsync("diff", "a/db", "--from", "3"), StringComparison.Ordinal);
        Assert.Equal("There is nothing to write. " + hint, await RunAsync("restore", "a/db", "--to", "3"));
        Assert.EndsWith(
            " 1 deleted key begins with this: add --prefix.\n",
            await RunAsync("history", "a/db/ur"),
            StringComparison.Ordinal
        );
        await PutAsync("/config/x", "1");
        Assert.EndsWith(" Did you mean /config/?\n", await RunAsync("history", "config/"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_moment_in_the_place_of_a_key_is_recognized()
    {
        Assert.EndsWith(" Did you mean --since 10m?\n", await RunAsync("history", "10m"), StringComparison.Ordinal);
        await PutAsync("10m", "1");
        Assert.Equal("+ 10m  7  TIME   1\n", await RunAsync("history", "10m"));
    }

    /// <summary>People copy what they see. The third one is the text 0x12, and the fourth one 0xy.</summary>
    [Theory]
    [InlineData("61FF2F", "0x61FF2F")]
    [InlineData("610A62", "0x610A62")]
    [InlineData("30783132", "0x30783132")]
    [InlineData("307879", "0xy")]
    public async Task A_key_is_taken_as_it_is_printed(string bytes, string printed)
    {
        var key = Google.Protobuf.ByteString.CopyFrom(Convert.FromHexString(bytes));
        await store.Keys.PutAsync(new() { Key = key, Value = Text("1") }, store.Root, cancellationToken: Token);
        await store.Keys.DeleteRangeAsync(new() { Key = key }, store.Root, cancellationToken: Token);
        Assert.Equal($"- {printed}  8  TIME   1\n", await RunAsync("history", printed, "--deleted"));
        Assert.EndsWith(
            $"\n- {printed}  8  TIME   1\n",
            await RunAsync("diff", printed, "--from", "7"),
            StringComparison.Ordinal
        );
        Assert.Equal("1\n", await RunAsync("show", printed, "--at", "7"));
        Assert.StartsWith(
            $"Puts back 1 ({printed}).\n",
            await RunAsync("restore", printed, "--to", "7", "--yes"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Text_that_was_taken_for_bytes_is_recognized()
    {
        await PutAsync("0x12", "1");
        Assert.EndsWith(" Did you mean 0x30783132?\n", await RunAsync("history", "0x12"), StringComparison.Ordinal);
        Assert.Equal("+ 0x30783132  7  TIME   1\n", await RunAsync("history", "0x", "--prefix"));
    }

    [Fact]
    public async Task Long_values_are_told_by_what_differs()
    {
        var text = new string('x', 100);
        await PutAsync("long", text + "1\n2");
        await PutAsync("long", text + "3\n2");
        Assert.Equal(
            "long  revision 7 (TIME) -> 8 (now): 1 changed\n"
                + $"~ long  8  TIME   ...{new string('x', 15)}1\\n2 -> ...{new string('x', 15)}3\\n2\n",
            await RunAsync("diff", "long", "--from", "7")
        );
        Assert.Contains("~ long", await RunAsync("history"), StringComparison.Ordinal);
    }

    /// <summary>They come in several messages, and more lines than are held at a time.</summary>
    [Fact]
    public async Task Of_many_changes_none_is_left_out()
    {
        string[] keys = [.. Enumerable.Range(0, 12_000).Select(i => $"many/{i:d5}")];
        foreach (var some in keys.Chunk(100))
        {
            var txn = new TxnRequest();
            foreach (var key in some)
                txn.Success.Add(
                    new RequestOp
                    {
                        RequestPut = new() { Key = Text(key), Value = Text("1") },
                    }
                );
            await store.Keys.TxnAsync(txn, store.Root, cancellationToken: Token);
        }
        var lines = (await RunAsync("diff", "many/", "--from", "6")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Contains("many/  revision 6 (TIME) -> 126 (now): 12000 new", lines);
        Assert.Equal(keys, lines.Where(line => line[0] == '+').Select(line => line.Split(' ')[1]));
    }

    [Fact]
    public async Task Since_before_the_first_write_all_is_new()
    {
        await PutAsync("young/1", "1");
        await PutAsync("young/2", "2");
        await store.Keys.DeleteRangeAsync(new() { Key = Text("young/1") }, store.Root, cancellationToken: Token);
        var told = await RunAsync("diff", "young/", "--from", "3h");
        Assert.StartsWith("young/  before the first write -> ", told, StringComparison.Ordinal);
        Assert.Contains("(now): 1 new\n+ young/2", told, StringComparison.Ordinal);
        Assert.EndsWith("is told by store history young/ --deleted\n", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nobody_goes_back_to_before_the_first_write()
    {
        var (code, _, error) = await StartAsync("", ["restore", "a/", "--to", "3h", "--delete-new"]);
        Assert.Equal(1, code);
        Assert.Contains(
            "is before the first write: the history of this store begins with",
            error,
            StringComparison.Ordinal
        );
        Assert.EndsWith("is told by store history --deleted\n", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_time_of_day_that_is_still_to_come_is_told_with_its_date()
    {
        var yesterday = DateTime.Today.AddDays(-1);
        var (_, _, error) = await StartAsync("", ["diff", "a/", "--from", "23:59:59"]);
        Assert.StartsWith(
            $"23:59:59 is still to come today: this is {yesterday:yyyy-MM-dd}T23:59:59.\n",
            error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Both_names_of_a_moment_are_known_to_all()
    {
        Assert.Equal("20\n", await RunAsync("show", "a/db/pool", "--to", "3"));
        Assert.Equal(await RunAsync("diff", "a/", "--from=3"), await RunAsync("diff", "a/", "--since=3"));
        Assert.Equal(await RunAsync("history", "a/", "--from=3"), await RunAsync("history", "a/", "--since=3"));
    }

    [Theory]
    [InlineData("history", "List the changes")]
    [InlineData("diff", "Compare keys")]
    [InlineData("show", "Print the value")]
    [InlineData("restore", "Restore deleted")]
    [InlineData("revert", "Undo one revision")]
    public async Task Help_begins_with_the_command_that_was_asked_about(string command, string expected)
    {
        var help = await RunAsync(command, "--help");
        Assert.StartsWith($"Description:\n  {expected}", help, StringComparison.Ordinal);
        Assert.Contains($"For example:\n    store {command} ", help, StringComparison.Ordinal);
    }

    /// <summary>People write such JSON by hand. An object of a Kubernetes has each name once.</summary>
    [Theory]
    [InlineData("{\"a\":1,\"a\":2}")]
    [InlineData("{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"data\":{\"a\":\"1\",\"a\":\"2\"}}")]
    public async Task A_value_that_has_a_name_twice_is_shown_as_it_is(string value)
    {
        await PutAsync("a/twice", value);
        Assert.Equal(value + "\n", await RunAsync("show", "a/twice", "--at", "0s"));
    }

    [Fact]
    public async Task A_terminal_shows_what_a_value_would_have_it_do()
    {
        await PutAsync("a/trap", "one\n\e[2Jtwo");
        Assert.Equal("one\n\e[2Jtwo\n", await RunAsync("show", "a/trap", "--at", "0s"));
        var (_, output, _) = await StoreUnderTest.OnTerminalAsync("show a/trap --at 0s", "", Token, Environment);
        Assert.Equal("one\r\n\\u001b[2Jtwo\r\n", output);
    }

    /// <summary>It would be left with other arrow keys.</summary>
    [Fact]
    public async Task A_terminal_gets_no_escape_codes()
    {
        var (code, output, _) = await StoreUnderTest.OnTerminalAsync("revert 5", "y\n", Token, Environment);
        Assert.Contains("Write as one revision? [y/N]", output, StringComparison.Ordinal);
        Assert.Contains("Revision 7. To undo: store revert 7", output, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', output);
        Assert.Equal(0, code);
    }

    [Theory]
    [InlineData(
        "diff a/",
        "store diff: --from is missing: a revision (48212), an age (10m) or a time (2026-11-27T20:34:00Z)"
    )]
    [InlineData(
        "diff a/ --from yesterday",
        "store diff: --from must be a revision (48212), an age (10m, 2h, 3d) or a time (2026-11-27T20:34:00Z),"
            + " not 'yesterday'"
    )]
    [InlineData(
        "diff a/ --from 10.30",
        "store diff: --from must be a revision (48212), an age (10m, 2h, 3d) or a time (2026-11-27T20:34:00Z),"
            + " not '10.30'"
    )]
    [InlineData(
        "restore a/ --to 2026-11-27 20:34",
        "store restore: write day and time as one word: 2026-11-27T20:34:00"
    )]
    [InlineData("diff --from=2026-11-27 9:05", "store diff: write day and time as one word: 2026-11-27T09:05:00")]
    [InlineData("diff a/ --from 99", "store diff: revision 99 is still to come: the newest revision is 6")]
    [InlineData("show a/db/url 4", "store show: did you mean --at 4?")]
    [InlineData("restore a/ 10m", "store restore: did you mean --to 10m?")]
    [InlineData("revert 4 5", "store revert: name one revision: store revert 4, and then store revert 5")]
    [InlineData(
        "history a b",
        "store history: there are two names, 'a' and 'b'; name one, or what both begin with and --prefix"
    )]
    [InlineData("show a/none --at 3", "store show: 'a/none' was not there then; see store history a/none")]
    [InlineData(
        "revert abc",
        "store revert: name the revision to undo, such as 48213, not 'abc'; store history shows them"
    )]
    [InlineData(
        "history x --user alice:wrong",
        "store history: etcdserver: authentication failed, invalid user ID or password"
    )]
    [InlineData(
        "history x --user alice:alice-secret",
        "store history: permission denied: this user may not read all of these keys, or may not write them;"
            + " name a smaller range"
    )]
    [InlineData(
        "revert 1",
        "store revert: the first write of a store is revision 2; store history shows what there is to undo"
    )]
    [InlineData("restore  --to 3", "store restore: name what to restore; \"\" with --prefix stands for all keys")]
    [InlineData(
        "restore /registry/ --to 3 --namespace shop --raw",
        "store restore: --namespace has no effect on keys, and --raw writes keys; name a folder of that"
            + " namespace instead, "
            + "such as /registry/secrets/shop/ --only-deleted --raw"
    )]
    [InlineData(
        "restore a/ --to 3 --namespace shop",
        "store restore: --namespace has an effect on objects of a Kubernetes alone: name /registry/, or a"
            + " folder below it"
    )]
    [InlineData("history a --nonsense", "store history: unknown flag --nonsense; see store history --help")]
    public async Task What_is_wrong_is_said_in_one_line(string command, string expected)
    {
        var (code, _, error) = await StartAsync("", command.Split(' '));
        Assert.Equal((1, expected), (code, error.TrimEnd()));
    }

    [Fact]
    public async Task A_user_with_few_rights_asks_for_keys_that_are_hers() =>
        Assert.Contains(
            "a/db/url",
            await RunAsync("history", "a/", "--user", "alice:alice-secret"),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task Without_a_member_it_says_which_flag_to_look_at()
    {
        var nowhere = $"127.0.0.1:{Ports.Take()}";
        var (code, _, error) = await StartAsync("", ["history", "a", "--endpoints", nowhere]);
        Assert.Equal(1, code);
        Assert.StartsWith($"store history: no member answers at {nowhere} (", error, StringComparison.Ordinal);
        Assert.EndsWith("see --endpoints, or ETCDCTL_ENDPOINTS", error.TrimEnd(), StringComparison.Ordinal);
        // The first that answers is asked.
        Assert.NotEmpty(await RunAsync("history", "a/", $"--endpoints=127.0.0.1:{Ports.Take()},{store.Process.Url}"));
    }

    [Fact]
    public async Task The_wrong_scheme_is_named()
    {
        var secured = store.Process.Url.Replace("http://", "https://", StringComparison.Ordinal);
        var (_, _, error) = await StartAsync("", ["history", "a", "--endpoints", secured]);
        Assert.Contains("(this port speaks http, not https)", error, StringComparison.Ordinal);
        await using var other = await StoreUnderTest.StartAsync(Token, "--auto-tls");
        var inClear = other.Url.Replace("https://", "http://", StringComparison.Ordinal);
        (_, _, error) = await StartAsync("", ["history", "a", "--endpoints", inClear]);
        Assert.Contains("(this port speaks https, not http)", error, StringComparison.Ordinal);
    }

    async Task PutAsync(string key, string value) =>
        await store.Keys.PutAsync(
            new PutRequest { Key = Text(key), Value = Text(value) },
            store.Root,
            cancellationToken: Token
        );

    Task<string> RunAsync(params string[] arguments) => RunAsync("", exitCode: 0, arguments);

    async Task<string> RunAsync(string input, int exitCode, params string[] arguments)
    {
        var (code, output, error) = await StartAsync(input, arguments);
        Assert.Equal(("", exitCode), (error, code));
        return Time().Replace(output, "TIME");
    }

    Task<(int ExitCode, string Output, string Error)> StartAsync(string input, string[] arguments) =>
        StoreUnderTest.RunAsync(StoreUnderTest.Executable, arguments, input, Token, Environment);

    [GeneratedRegex(@"(\d{4}-\d\d-\d\dT)?\d\d:\d\d:\d\dZ?")]
    private static partial Regex Time();
}
