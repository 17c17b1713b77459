using System.CommandLine;
using System.Runtime.InteropServices;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Client;
using Store.Config;
using Store.Protocol;
using Store.Replication.Access;
using Store.Replication.Sources;
using static Store.Cli.Options.CommandOptions;

namespace Store.Migrate;

/// <summary>
/// Implements <c>store migrate</c>, which configures a <see cref="Migration"/> from options and controls it through
/// signals.
/// </summary>
public static class MigrateCommand
{
    const PosixSignal UserSignal = (PosixSignal)10;

    const string Description = """
        Migrate a running etcd cluster to StoreCluster.
        Copies all keys, revisions, leases and users into the data directory for the first member of a new
        cluster, then replicates new changes while etcd keeps serving clients. The directory must be empty or
        must not exist.
        etcd is not changed unless a member with the given --memory-budget and --quota-backend-bytes can hold the
        data and accept writes.
        To switch over, press Enter or send SIGUSR1. This makes etcd read-only, copies the remaining changes and
        verifies the migrated data. Then stop etcd and start StoreCluster in its place.
        To roll back and make etcd writable again, run `etcdctl alarm disarm`.
        """;

    static readonly Option<string> From = Vocabulary.From(
        "Client URLs of the source cluster, which must run etcd 3.4 or later (required). If one URL does not respond,"
            + " the next is used."
    );

    static readonly Option<bool> Promote = Vocabulary.Promote(
        "Switch over as soon as replication has caught up with etcd."
    );

    static readonly MemberFlagOptions Member = MemberFlagOptions.Only(
        "data-dir",
        "wal-dir",
        "name",
        "initial-advertise-peer-urls",
        "initial-cluster-token",
        "memory-budget",
        "quota-backend-bytes"
    );

    public static Command Create()
    {
        var command = new Command("migrate", Description).WithOptions([
            From,
            .. ConnectionSettings.All,
            Promote,
            .. Member.All,
        ]);
        command.SetAction(RunAsync);
        return command;
    }

    static async Task<int> RunAsync(ParseResult parsed)
    {
        try
        {
            await MigrateAsync(parsed);
            return 0;
        }
        catch (Exception e) when (e is OperationCanceledException || MigrationException.IsExpected(e))
        {
            return CommandFailure.Report(parsed, e is OperationCanceledException ? "migration canceled" : e.Message);
        }
    }

    static async Task MigrateAsync(ParseResult parsed)
    {
        Validate(parsed);
        var urls = parsed.GetValue(From)!.Split(',').Select(url => ParseUrl(From, url)).ToList();
        var member = Member.Read(parsed);
        using var signals = new StopSignals();
        var requested = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var switching = PosixSignalRegistration.Create(UserSignal, signal =>
        {
            signal.Cancel = true;
            requested.TrySetResult();
        });
        if (parsed.GetValue(Promote))
            requested.SetResult();
        else
            _ = Task.Run(() =>
            {
                // End of input does not trigger the switchover, because the command may run without a terminal.
                if (Console.In.ReadLine() is not null)
                    requested.TrySetResult();
            });
        var flags = FlagReader.WithVariables(parsed);
        using var etcd = new EtcdClient([.. urls.Select(url => new MemberClient(ConnectionSettings.Read(flags, url)))]);
        var switchOver = new SwitchOver(_ => requested.Task, "press Enter to switch over or Ctrl-C to cancel");
        var requiresCertificates = CertificateProbe.RequiresAsync(
            ConnectionSettings.Read(flags, urls[0]),
            signals.Stopping
        );
        await new Migration(etcd, member, switchOver, Report).RunAsync(signals.Stopping);
        if (await requiresCertificates)
        {
            new SourceAccessFile(member.DataDirectory).Write(new(CertificateRule.Inherited, DeniedAfterMs: null));
            Console.WriteLine("etcd requires client certificates, so start the member with etcd's TLS flags.");
        }
        var log = member.WalDirectory is { } directory ? $"{ShellWords.Flag("--wal-dir", directory)} " : "";
        Console.WriteLine(
            "Stop etcd and start StoreCluster in its place: store"
                + $" {ShellWords.Flag("--data-dir", member.DataDirectory)}"
                + $" {log}{ShellWords.Flag("--name", member.Name)} ..."
        );
    }

    static void Report(string progress) => Console.WriteLine($"{DateTime.UtcNow:HH:mm:ss}Z {progress}");

    static void Validate(ParseResult parsed)
    {
        if (!parsed.IsSpecified(From))
            throw new ConfigurationException("--from must be an etcd client URL, such as https://127.0.0.1:2379");
        if (parsed.GetValue<string>("--data-dir") is null)
            throw new ConfigurationException("--data-dir is required; it specifies the data directory to create");
    }
}
