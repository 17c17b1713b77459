using System.Text.RegularExpressions;
using Store.Protocol.Etcdserverpb;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>Tests the history commands that a user runs after an accidental deletion, on a real member.</summary>
[Tier2]
public sealed partial class HistoryCommandTests : IAsyncLifetime
{
    AuthEnabledStore store = null!;

    (string, string)[] Environment =>
        [("ETCDCTL_ENDPOINTS", store.Process.ClientUrl), ("ETCDCTL_USER", "root:" + PasswordOf("root"))];

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Starts a member and writes revisions 2 to 6.</summary>
    public async ValueTask InitializeAsync()
    {
        store = await AuthEnabledStore.StartAsync();
        await PutAsync("a/db/pool", "20");
        await PutAsync("a/db/url", "http://db");
        await PutAsync("a/db/pool", "200");
        await store.Keys.DeleteRangeAsync(new() { Key = Text("a/db/url") }, store.Root, cancellationToken: Token);
        await PutAsync("a/new", "1");
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();

    [Fact]
    public async Task A_deleted_key_can_be_found_and_restored_and_the_restore_can_be_reverted()
    {
        Assert.Equal("- a/db/url  5  TIME   http://db\n", await RunAsync("history", "a/", "--deleted"));
        Assert.Equal(
            """
            a/  revision 3 (TIME) -> 6 (now): 1 changed, 1 deleted, 1 new
            ~ a/db/pool  4  TIME   20 -> 200
            - a/db/url   5  TIME   http://db
            + a/new      6  TIME   1

            """,
            await RunAsync("diff", "a/", "--since", "3")
        );
        Assert.Equal("http://db\n", await RunAsync("show", "a/db/url", "--at", "4"));
        Assert.Equal("http://db", await RunAsync("show", "a/db/url", "--at=4", "-o", "raw"));

        Assert.Equal(
            "Restores 1 (a/db/url).\nWrote revision 7. To undo: store revert 7\n",
            await RunAsync("revert", "5", "--yes")
        );
        Assert.Equal("http://db\n", await RunAsync("show", "a/db/url", "--at", "0s"));
        Assert.Equal(
            "Deletes 1 (a/db/url).\nWrote revision 8. To undo: store revert 8\n",
            await RunAsync("revert", "7", "--yes")
        );
        // The first deletion was reverted, but revision 8 deleted the key again.
        Assert.Equal(
            "Nothing to write, keeps 1 newer key (a/db/url).\n1 of these keys was deleted again in revision 8; to undo"
                + " that revision, run: store revert 8\n",
            await RunAsync("revert", "5")
        );
    }

    [Fact]
    public async Task Nothing_is_written_without_confirmation()
    {
        const string plan =
            "~ a/db/pool  written TIME (4)   200 -> 20\n+ a/db/url   deleted TIME (5)   http://db\nRestores 1, changes"
            + " 1, keeps 1 newer key (a/new; --delete-new removes it).\nTo undo only the deletion: store restore"
            + " a/ --at 4 --until 5 --only-deleted\n";
        const string prompt = "Apply these changes as one revision? [y/N] ";
        Assert.Equal(plan, await RunAsync("restore", "a/", "--at", "3", "--dry-run"));
        foreach (var response in new[] { "", "n\n", "\n" })
            Assert.Equal((1, plan + "Nothing was written.\n", prompt), await RestoreAsync(response));
        Assert.Equal(6, (await store.GetAsync("a", store.Root)).Header.Revision);
        Assert.Equal((0, plan + "Wrote revision 7. To undo: store revert 7\n", prompt), await RestoreAsync("y\n"));

        async Task<(int ExitCode, string Output, string Error)> RestoreAsync(string response)
        {
            var (code, output, error) = await RunProcessAsync(response, ["restore", "a/", "--at", "3"]);
            return (code, Normalize(output), error);
        }
    }

    [Fact]
    public async Task A_user_who_may_not_write_is_denied_before_the_plan_and_the_prompt()
    {
        await store.Users.RoleAddAsync(new() { Name = "viewer" }, store.Root, cancellationToken: Token);
        await store.Users.RoleGrantPermissionAsync(
            new()
            {
                Name = "viewer",
                Perm = new() { Key = Text("a/"), RangeEnd = Text("a0") },
            },
            store.Root,
            cancellationToken: Token
        );
        await store.Users.UserAddAsync(
            new() { Name = "viewer", Password = "secret" },
            store.Root,
            cancellationToken: Token
        );
        await store.Users.UserGrantRoleAsync(
            new() { User = "viewer", Role = "viewer" },
            store.Root,
            cancellationToken: Token
        );
        foreach (var command in new[] { "restore a/ --at 3", "revert 5" })
        {
            string[] arguments = [.. command.Split(' '), "--user=viewer:secret"];
            var (predicted, plan, _) = await RunProcessAsync("", [.. arguments, "--dry-run"]);
            Assert.Equal((1, true), (predicted, plan.Contains("a/", StringComparison.Ordinal)));
            var (code, output, _) = await RunProcessAsync("y\n", arguments);
            Assert.Equal((1, ""), (code, output));
        }
    }

    [Fact]
    public async Task A_time_before_the_available_history_lists_the_changes_that_exist()
    {
        await store.Channel.EraseHistoryAsync(5, store.Root);
        var (code, output, error) = await RunProcessAsync("", ["history", "a/", "--since", "3d"]);
        Assert.Equal(0, code);
        Assert.StartsWith("+ a/new  6", output, StringComparison.Ordinal);
        Assert.Contains("revision 5", error, StringComparison.Ordinal);
    }

    /// <summary>One of several deleted keys has been written again since the deletion.</summary>
    [Fact]
    public async Task A_plan_marks_keys_written_after_the_deletion_and_lists_the_keys_that_it_keeps()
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
            Restores 4, changes 1.
            To undo only the deletion: store restore b/ --at 11 --until 12 --only-deleted

            """,
            await RunAsync("restore", "b/", "--at", "11", "--dry-run")
        );
        Assert.StartsWith(
            "Restores 4 (b/1, b/3, b/4 and 1 more), keeps 1 newer key (b/2).\n",
            await RunAsync("revert", "12", "--yes"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Diff_with_stat_reports_a_key_that_was_written_with_the_same_value_as_rewritten()
    {
        await PutAsync("a/db/pool", "200");
        Assert.Equal(
            "a/  revision 6 (TIME) -> 7 (now): 1 rewritten\n",
            await RunAsync("diff", "a/", "--since", "6", "--stat")
        );
    }

    /// <summary>
    /// A user who deleted keys with <c>etcdctl del a/db --prefix</c> is likely to search for "a/db" without the
    /// trailing slash.
    /// </summary>
    [Fact]
    public async Task A_prefix_without_its_trailing_slash_gets_a_suggestion()
    {
        const string hint = "Did you mean a/db/?\n";
        Assert.EndsWith(hint, await RunAsync("history", "a/db"), StringComparison.Ordinal);
        Assert.EndsWith(hint, await RunAsync("diff", "a/db", "--since", "3"), StringComparison.Ordinal);
        var plan = await RunAsync("restore", "a/db", "--at", "3");
        Assert.StartsWith("Nothing to write.", plan, StringComparison.Ordinal);
        Assert.EndsWith(hint, plan, StringComparison.Ordinal);
        Assert.Matches(" 1 deleted key .*--prefix", await RunAsync("history", "a/db/ur"));
        await PutAsync("/config/x", "1");
        Assert.EndsWith(" Did you mean /config/?\n", await RunAsync("history", "config/"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_point_in_time_in_place_of_a_key_gets_a_suggestion()
    {
        Assert.EndsWith(" Did you mean --since 10m?\n", await RunAsync("history", "10m"), StringComparison.Ordinal);
        await PutAsync("10m", "1");
        Assert.Equal("+ 10m  7  TIME   1\n", await RunAsync("history", "10m"));
    }

    /// <summary>
    /// Users copy keys from the output. The third key is the text "0x12", and the fourth is the text "0xy".
    /// </summary>
    [Theory]
    [InlineData("61FF2F", "0x61FF2F")]
    [InlineData("610A62", "0x610A62")]
    [InlineData("30783132", "0x30783132")]
    [InlineData("307879", "0xy")]
    public async Task A_key_is_accepted_in_the_form_in_which_it_is_printed(string bytes, string printed)
    {
        var key = Google.Protobuf.ByteString.CopyFrom(Convert.FromHexString(bytes));
        await store.Keys.PutAsync(new() { Key = key, Value = Text("1") }, store.Root, cancellationToken: Token);
        await store.Keys.DeleteRangeAsync(new() { Key = key }, store.Root, cancellationToken: Token);
        Assert.Equal($"- {printed}  8  TIME   1\n", await RunAsync("history", printed, "--deleted"));
        Assert.EndsWith(
            $"\n- {printed}  8  TIME   1\n",
            await RunAsync("diff", printed, "--since", "7"),
            StringComparison.Ordinal
        );
        Assert.Equal("1\n", await RunAsync("show", printed, "--at", "7"));
        Assert.StartsWith(
            $"Restores 1 ({printed}).\n",
            await RunAsync("restore", printed, "--at", "7", "--yes"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_text_key_that_was_parsed_as_hex_gets_a_suggestion()
    {
        await PutAsync("0x12", "1");
        Assert.EndsWith(" Did you mean 0x30783132?\n", await RunAsync("history", "0x12"), StringComparison.Ordinal);
        Assert.Equal("+ 0x30783132  7  TIME   1\n", await RunAsync("history", "0x", "--prefix"));
    }

    [Fact]
    public async Task Long_values_are_abbreviated_to_the_part_that_differs()
    {
        var text = new string('x', 100);
        await PutAsync("long", text + "1\n2");
        await PutAsync("long", text + "3\n2");
        Assert.Equal(
            "long  revision 7 (TIME) -> 8 (now): 1 changed\n"
                + $"~ long  8  TIME   ...{new string('x', 15)}1\\n2 -> ...{new string('x', 15)}3\\n2\n",
            await RunAsync("diff", "long", "--since", "7")
        );
        Assert.Contains("~ long", await RunAsync("history"), StringComparison.Ordinal);
    }

    /// <summary>
    /// The changes require several response messages and exceed the number of lines that the command buffers.
    /// </summary>
    [Fact]
    public async Task A_large_diff_omits_no_changes()
    {
        string[] keys = [.. Enumerable.Range(0, 12_000).Select(i => $"many/{i:d5}")];
        foreach (var batch in keys.Chunk(100))
        {
            var txn = new TxnRequest();
            foreach (var key in batch)
                txn.Success.Add(
                    new RequestOp
                    {
                        RequestPut = new() { Key = Text(key), Value = Text("1") },
                    }
                );
            await store.Keys.TxnAsync(txn, store.Root, cancellationToken: Token);
        }
        var lines = (await RunAsync("diff", "many/", "--since", "6")).Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );
        Assert.Contains("many/  revision 6 (TIME) -> 126 (now): 12000 new", lines);
        Assert.Equal(keys, lines.Where(line => line[0] == '+').Select(line => line.Split(' ')[1]));
    }

    [Fact]
    public async Task A_diff_from_before_the_first_write_reports_all_keys_as_new()
    {
        await PutAsync("young/1", "1");
        await PutAsync("young/2", "2");
        await store.Keys.DeleteRangeAsync(new() { Key = Text("young/1") }, store.Root, cancellationToken: Token);
        var output = await RunAsync("diff", "young/", "--since", "3h");
        Assert.StartsWith("young/  before the first write -> ", output, StringComparison.Ordinal);
        Assert.Contains("(now): 1 new\n+ young/2", output, StringComparison.Ordinal);
        Assert.EndsWith(": store history young/ --deleted\n", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restore_to_a_time_before_the_first_write_is_rejected()
    {
        var (code, _, error) = await RunProcessAsync("", ["restore", "a/", "--at", "3h", "--delete-new"]);
        Assert.Equal(1, code);
        Assert.Contains("before the first write", error, StringComparison.Ordinal);
        Assert.EndsWith("'store history --deleted'\n", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_time_of_day_in_the_future_resolves_to_yesterday_and_is_printed_with_its_date()
    {
        var yesterday = DateTime.Today.AddDays(-1);
        var (_, _, error) = await RunProcessAsync("", ["diff", "a/", "--since", "23:59:59"]);
        Assert.Matches($"^23:59:59 .* {yesterday:yyyy-MM-dd}T23:59:59", error);
    }

    /// <summary>The member reports a time in the future in UTC, which shows how the command has read it.</summary>
    [Theory]
    [InlineData("EST5", "2099-01-09 13:41:17", "2099-01-09 18:41:17Z")]
    [InlineData("CET-1CEST,M3.5.0,M10.5.0/3", "2099-07-09 13:41:17", "2099-07-09 11:41:17Z")]
    [InlineData(":Asia/Shanghai", "2099-01-09 13:41:17 CST", "2099-01-09 05:41:17Z")]
    [InlineData("America/New_York", "2026-11-01 01:30", "01:30:00-04:00 or 2026-11-01T01:30:00-05:00")]
    [InlineData("Europe/Atlantis", "2099-01-09 13:41:17", "TZ=Europe/Atlantis")]
    [InlineData("Europe/Atlantis", "20990109T134117Z", "2099-01-09 13:41:17Z")]
    public async Task A_time_is_read_in_the_zone_of_the_process(string zone, string time, string expected)
    {
        string[] arguments = ["diff", "a/", "--since", time];
        var (code, _, error) = await Commands.RunAsync(
            Binaries.Store,
            arguments,
            "",
            Token,
            [.. Environment, ("TZ", zone)]
        );
        Assert.Equal(1, code);
        Assert.Contains(expected, error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("EST5", -5)]
    [InlineData("Europe/Atlantis", 0)]
    public async Task A_time_is_printed_in_the_zone_of_the_process_or_marked_as_UTC(string zone, int hours)
    {
        (string, string)[] variables = [.. Environment, ("TZ", zone)];
        // A change has the current time until its timestamp is recorded.
        var (timeMs, _) = await Wait.ForAsync(
            async () => (First: await ReadTimeAsync(), Second: await ReadTimeAsync()),
            times => times.First == times.Second
        );
        var expected = $"{DateTimeOffset.FromUnixTimeMilliseconds(timeMs).AddHours(hours):HH:mm:ss}";
        var (_, output, _) = await Commands.RunAsync(Binaries.Store, ["history", "a/new"], "", Token, variables);
        Assert.Contains(expected + (hours == 0 ? "Z " : " "), output, StringComparison.Ordinal);

        async Task<long> ReadTimeAsync()
        {
            var json = await RunProcessAsync("", ["history", "a/new", "-o", "json"]);
            return long.Parse(json.Output.Split("\"changes\"")[1].Split("\"time_ms\":\"")[1].Split('"')[0]);
        }
    }

    [Theory]
    [InlineData("history", "List the changes")]
    [InlineData("diff", "Compare keys")]
    [InlineData("show", "Print the value")]
    [InlineData("restore", "Restore deleted")]
    [InlineData("revert", "Undo one revision")]
    public async Task The_help_of_each_command_starts_with_its_description_and_includes_an_example(
        string command,
        string expected
    )
    {
        var help = await RunAsync(command, "--help");
        Assert.StartsWith($"Description:\n  {expected}", help, StringComparison.Ordinal);
        Assert.Contains($"For example:\n    store {command} ", help, StringComparison.Ordinal);
    }

    /// <summary>Handwritten JSON can contain duplicate property names, but a Kubernetes object never does.</summary>
    [Theory]
    [InlineData("{\"a\":1,\"a\":2}")]
    [InlineData("{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"data\":{\"a\":\"1\",\"a\":\"2\"}}")]
    public async Task A_JSON_value_with_duplicate_property_names_is_shown_unchanged(string value)
    {
        await PutAsync("a/twice", value);
        Assert.Equal(value + "\n", await RunAsync("show", "a/twice", "--at", "0s"));
    }

    [Fact]
    public async Task Control_characters_in_a_value_are_escaped_on_a_terminal()
    {
        await PutAsync("a/trap", "one\n\e[2Jtwo");
        Assert.Equal("one\n\e[2Jtwo\n", await RunAsync("show", "a/trap", "--at", "0s"));
        var (_, output, _) = await Commands.OnTerminalAsync("show a/trap --at 0s", "", Token, Environment);
        Assert.Equal("one\r\n\\u001b[2Jtwo\r\n", output);
    }

    /// <summary>Escape codes could leave the terminal's arrow keys in application mode.</summary>
    [Fact]
    public async Task The_confirmation_prompt_writes_no_escape_codes_to_the_terminal()
    {
        var (code, output, _) = await Commands.OnTerminalAsync("revert 5", "y\n", Token, Environment);
        Assert.Contains("[y/N]", output, StringComparison.Ordinal);
        Assert.Contains("store revert 7", output, StringComparison.Ordinal);
        Assert.DoesNotContain('\e', output);
        Assert.Equal(0, code);
    }

    [Theory]
    [InlineData("diff a/", "--since is required")]
    [InlineData("diff a/ --since yesterday", "--since", "not 'yesterday'")]
    [InlineData("diff a/ --since 10.30", "--since", "not '10.30'")]
    [InlineData("restore a/ --at 2026-11-27 20:34", "one argument", "--at '2026-11-27 20:34'")]
    [InlineData("diff --since 2026-11-27T20:34:00 UTC", "one argument", "--since '2026-11-27T20:34:00 UTC'")]
    [InlineData("history --since 8:34 PM", "one argument")]
    [InlineData("diff a/ --since 25:61", "--since", "hour")]
    [InlineData("restore a/ --at 3 --until 5", "--until requires", "--only-deleted")]
    [InlineData("history a\uFFFD", "UTF-8", "hex")]
    [InlineData("diff --since=2026-11-27 9:05", "one argument", "--since '2026-11-27 9:05'")]
    [InlineData("diff a/ --since 99", "revision 99", "future", "revision is 6")]
    [InlineData("show a/db/url 4", "--at 4?")]
    [InlineData("restore a/ 10m", "--at 10m?")]
    [InlineData("revert 4 5", "'4' and '5'", "one at a time")]
    [InlineData("history a b", "'a' and 'b'", "--prefix")]
    [InlineData("show a/none --at 3", "'a/none' did not exist", "store history a/none")]
    [InlineData("revert abc", "invalid revision 'abc'")]
    [InlineData("history x --user alice:wrong", "etcdserver: authentication failed, invalid user ID or password")]
    [InlineData("history x --user alice:alice-secret", "permission denied", "smaller range")]
    [InlineData("revert 1", "first write", "revision 2")]
    [InlineData("restore  --at 3", "\"\" with --prefix")]
    [InlineData("restore /registry/ --at 3 --namespace shop --raw", "--namespace", "--only-deleted --raw")]
    [InlineData("restore --namespace shop --kubeconfig /absent", "kubeconfig", "/absent")]
    [InlineData("history a/ --tenant absent", "tenant")]
    [InlineData("show a/db/pool --to 3", "unknown flag --to")]
    [InlineData("diff a/ --from 3", "unknown flag --from")]
    [InlineData("history a --nonsense", "unknown flag --nonsense", "store history --help")]
    public async Task Invalid_input_produces_a_single_line_error(string command, params string[] expected)
    {
        var arguments = command.Split(' ');
        var (code, _, error) = await RunProcessAsync("", arguments);
        Assert.Equal(1, code);
        var line = Assert.Single(error.TrimEnd().Split('\n'));
        Assert.StartsWith($"store {arguments[0]}: ", line, StringComparison.Ordinal);
        Assert.All(expected, part => Assert.Contains(part, line, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_user_with_limited_permissions_can_query_the_history_of_permitted_keys() =>
        Assert.Contains(
            "a/db/url",
            await RunAsync("history", "a/", "--user", "alice:alice-secret"),
            StringComparison.Ordinal
        );

    [Fact]
    public async Task A_connection_failure_names_the_endpoint_and_the_flag_to_check()
    {
        var unreachable = $"127.0.0.1:{Ports.Allocate()}";
        var (code, _, error) = await RunProcessAsync("", ["history", "a", "--endpoints", unreachable]);
        Assert.Equal(1, code);
        Assert.StartsWith("store history: cannot connect", error, StringComparison.Ordinal);
        Assert.Contains($"{unreachable} (", error, StringComparison.Ordinal);
        Assert.EndsWith("--endpoints or ETCDCTL_ENDPOINTS", error.TrimEnd(), StringComparison.Ordinal);
        // The command uses the first endpoint that responds.
        Assert.NotEmpty(
            await RunAsync("history", "a/", $"--endpoints=127.0.0.1:{Ports.Allocate()},{store.Process.ClientUrl}")
        );
    }

    [Fact]
    public async Task The_error_identifies_a_wrong_URL_scheme()
    {
        var secured = store.Process.ClientUrl.Replace("http://", "https://", StringComparison.Ordinal);
        var (_, _, error) = await RunProcessAsync("", ["history", "a", "--endpoints", secured]);
        Assert.Contains("http, not https", error, StringComparison.Ordinal);
        await using var other = await MemberProcess.StartSingleAsync("--auto-tls");
        var plaintext = other.ClientUrl.Replace("https://", "http://", StringComparison.Ordinal);
        (_, _, error) = await RunProcessAsync("", ["history", "a", "--endpoints", plaintext]);
        Assert.Contains("https, not http", error, StringComparison.Ordinal);
    }

    async Task PutAsync(string key, string value) =>
        await store.Keys.PutAsync(
            new PutRequest { Key = Text(key), Value = Text(value) },
            store.Root,
            cancellationToken: Token
        );

    async Task<string> RunAsync(params string[] arguments)
    {
        var (code, output, error) = await RunProcessAsync("", arguments);
        Assert.Equal(("", 0), (error, code));
        return Normalize(output);
    }

    /// <summary>Replaces the times, and removes the connection flags of suggested commands.</summary>
    string Normalize(string output) =>
        Time().Replace(output.Replace($" --endpoints {store.Process.ClientUrl} --user root", ""), "TIME");

    Task<(int ExitCode, string Output, string Error)> RunProcessAsync(string input, string[] arguments) =>
        Commands.RunAsync(Binaries.Store, arguments, input, Token, Environment);

    [GeneratedRegex(@"(\d{4}-\d\d-\d\dT)?\d\d:\d\d:\d\dZ?")]
    private static partial Regex Time();
}
