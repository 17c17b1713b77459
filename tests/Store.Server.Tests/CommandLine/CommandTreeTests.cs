using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests the dispatch, error messages and shell completion of the subcommands.</summary>
public class CommandTreeTests
{
    [Theory]
    [InlineData("not a valid flag", "serve")]
    [InlineData("did you mean 'revert'?", "undo", "92")]
    [InlineData("did you mean 'history'?", "log")]
    [InlineData("etcdctl get", "get", "KEY")]
    [InlineData("did you mean 'history'?", "histroy", "config/")]
    [InlineData("'etcd gateway'", "gateway", "start")]
    [Tier2]
    public async Task An_unknown_command_gets_a_hint(string expected, params string[] arguments)
    {
        var (code, output, error) = await RunAsync(arguments);
        Assert.Equal((2, ""), (code, output));
        var line = Assert.Single(error.TrimEnd().Split('\n'));
        Assert.StartsWith("store: ", line, StringComparison.Ordinal);
        Assert.Contains($"'{arguments[0]}'", line, StringComparison.Ordinal);
        Assert.Contains(expected, line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("inspect --nope=1", "store inspect: unknown flag --nope; see 'store inspect --help'")]
    [InlineData("snapshot status --nope", "store: unknown flag --nope; see 'store snapshot status --help'")]
    [InlineData("snapshot save", "store: unknown command 'save'; see 'store snapshot --help'")]
    [InlineData("inspect --entries", "store inspect: --entries requires a value")]
    [InlineData("recover --data-dir= --yes", "store recover: --data-dir requires a value")]
    [InlineData("inspect --entries=1 --entries=x", "store inspect: --entries must be a non-negative integer, not 'x'")]
    [InlineData("recover --yes=maybe", "store recover: unexpected argument 'maybe'; see 'store recover --help'")]
    [InlineData("agent --location=/b --s3-path-style=1", "store: --s3-path-style requires a location")]
    [InlineData(
        "agent --location=/b --incremental-interval=0s",
        "store: --incremental-interval must be greater than 0s"
    )]
    [InlineData("agent --location=/b --unencrypted --encryption-key-file=k", "store: specify either --encryption-key")]
    [InlineData("snapshot restore --wal-dir= f --max-txn-ops=0", "store: --max-txn-ops must be between 1 and")]
    [InlineData("snapshot restore f --at=1", "store: --at requires --location")]
    [InlineData("migrate --from=http://127.0.0.1:1", "store migrate: --data-dir is required")]
    [Tier2]
    public async Task Invalid_input_prints_one_error_line_and_exits_with_code_1(string line, string expected)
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
    [Tier2]
    public async Task Commands_flags_and_values_are_completed(string line, string expected) =>
        Assert.Equal((0, expected, ""), await RunAsync("__complete", "--", line));

    [Theory]
    [InlineData("version")]
    [InlineData("help")]
    public async Task Version_and_help_are_also_commands(string name) =>
        Assert.Equal(await RunAsync("--" + name), await RunAsync(name));

    [Fact]
    [Tier2]
    public async Task On_a_terminal_store_without_arguments_first_prints_a_startup_notice_and_a_help_hint()
    {
        var directory = Directory.CreateTempSubdirectory("typed-alone-").FullName;
        await using var other = await MemberProcess.StartSingleAsync();
        // The client port is already in use, so the member exits.
        var (code, output, _) = await Commands.OnTerminalAsync(
            "",
            "",
            TestContext.Current.CancellationToken,
            ("ETCD_DATA_DIR", directory),
            ("ETCD_LISTEN_CLIENT_URLS", other.ClientUrl),
            ("ETCD_ADVERTISE_CLIENT_URLS", other.ClientUrl),
            ("ETCD_LISTEN_PEER_URLS", $"http://127.0.0.1:{Ports.Allocate()}")
        );
        Directory.Delete(directory, recursive: true);
        var notice = output.Split('\n')[0];
        Assert.Contains($"empty member in {directory}.", notice, StringComparison.Ordinal);
        Assert.Contains("Ctrl-C", notice, StringComparison.Ordinal);
        Assert.Contains("store --help", notice, StringComparison.Ordinal);
        Assert.NotEqual(0, code);
    }

    static Task<(int Code, string Output, string Error)> RunAsync(params string[] arguments) =>
        Commands.RunAsync(Binaries.Store, arguments, null, TestContext.Current.CancellationToken);
}
