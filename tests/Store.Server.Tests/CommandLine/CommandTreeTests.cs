using LocalCluster;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Dispatch, errors and completion of the subcommands.</summary>
public class CommandTreeTests
{
    [Theory]
    [InlineData("'serve' is not a valid flag; see --help", "serve")]
    [InlineData("there is no command 'undo'; did you mean revert?", "undo", "92")]
    [InlineData("there is no command 'log'; did you mean history?", "log")]
    [InlineData("'get' is a command of etcdctl, which works here, too: etcdctl get", "get", "KEY")]
    [InlineData("there is no command 'histroy'; did you mean history?", "histroy", "config/")]
    [InlineData(
        "'gateway' is a program of etcd's that stands before members; etcd's own works with the store's, too",
        "gateway",
        "start"
    )]
    public async Task An_unknown_command_gets_a_hint(string expected, params string[] arguments) =>
        Assert.Equal((2, "", $"store: {expected}\n"), await RunAsync(arguments));

    [Theory]
    [InlineData("inspect --nope=1", "store inspect: unknown flag --nope; see store inspect --help")]
    [InlineData("snapshot status --nope", "store: unknown flag --nope; see store snapshot status --help")]
    [InlineData("snapshot save", "store: unknown command 'save'; see store snapshot --help")]
    [InlineData("inspect --entries", "store inspect: --entries needs a value")]
    [InlineData("recover --data-dir= --yes", "store recover: --data-dir needs a value")]
    [InlineData(
        "inspect --entries=1 --entries=x",
        "store inspect: --entries must be a whole number from 0 on, not 'x'"
    )]
    [InlineData("recover --yes=maybe", "store recover: unexpected argument 'maybe'; see store recover --help")]
    [InlineData("agent --location=/b --s3-path-style=1", "store: --s3-path-style goes with a location s3://")]
    [InlineData("agent --location=/b --delta-interval=0s", "store: --delta-interval must be greater than 0s")]
    [InlineData("snapshot restore --wal-dir= f --max-txn-ops=0", "store: --max-txn-ops must be between 1 and")]
    [InlineData("snapshot restore f --to-revision=1", "store: --to-revision goes with --from")]
    [InlineData("migrate --from=http://127.0.0.1:1", "store migrate: --data-dir is required")]
    public async Task Invalid_input_is_one_line_and_exit_code_1(string line, string expected)
    {
        var (code, output, error) = await RunAsync(line.Split(' '));
        Assert.Equal((1, ""), (code, output));
        Assert.StartsWith(expected, Assert.Single(error.TrimEnd().Split('\n')), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("store sn", "snapshot\n")]
    [InlineData("store debug ", "requests\nthreads\nvars\n")]
    [InlineData("store agent --keep-d", "--keep-daily\n")]
    [InlineData("store --name a --data-d", "--data-dir\n")]
    [InlineData("store snapshot status -w j", "json\n")]
    public async Task Commands_flags_and_values_are_completed(string line, string expected) =>
        Assert.Equal((0, expected, ""), await RunAsync("__complete", "--", line));

    [Theory]
    [InlineData("version")]
    [InlineData("help")]
    public async Task Version_and_help_are_also_commands(string name) =>
        Assert.Equal(await RunAsync("--" + name), await RunAsync(name));

    [Fact]
    public async Task On_a_terminal_the_bare_name_says_first_that_a_member_starts_and_how_to_get_help()
    {
        var folder = Directory.CreateTempSubdirectory("typed-alone-").FullName;
        await using var other = await StoreUnderTest.StartAsync(TestContext.Current.CancellationToken);
        // Its port is taken, so that it ends.
        var (code, output, _) = await StoreUnderTest.OnTerminalAsync(
            "",
            "",
            TestContext.Current.CancellationToken,
            ("ETCD_DATA_DIR", folder),
            ("ETCD_LISTEN_CLIENT_URLS", other.Url),
            ("ETCD_ADVERTISE_CLIENT_URLS", other.Url),
            ("ETCD_LISTEN_PEER_URLS", $"http://127.0.0.1:{Ports.Take()}")
        );
        Directory.Delete(folder, recursive: true);
        Assert.StartsWith(
            $"A new, empty member starts in {folder}. Ctrl-C stops it. `store --help` lists the commands.",
            output,
            StringComparison.Ordinal
        );
        Assert.NotEqual(0, code);
    }

    static Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        StoreUnderTest.RunAsync(StoreUnderTest.Executable, arguments, null, TestContext.Current.CancellationToken);
}
