using System.CommandLine;
using System.Runtime.InteropServices;
using Store.Agent.Members;
using Store.Protocol;
using Store.Startup;
using static Store.Commands.CommandOptions;

namespace Store.Commands.Migrate;

/// <summary>`store migrate`: the options and signals of a <see cref="Migration"/>.</summary>
static class MigrateCommand
{
    const PosixSignal UserSignal = (PosixSignal)10;

    const string Description = """
        Copy a running etcd, follow it, and switch over.

        It creates the data directory of the first member of a new cluster, with all keys, revisions, leases and users.
        The directory must be empty or not exist. Meanwhile etcd keeps serving its clients.
        Enter, or the signal USR1, switches over: etcd rejects writes, and the rest is copied and compared.
        Then stop etcd, and start the store in its place. To resume etcd instead, run `etcdctl alarm disarm`.
        """;

    static readonly Option<string> From = Value(
            "--from",
            "URL[,URL...]",
            "Required: client URLs of etcd 3.4 or later. If one does not respond, the next is used."
        ),
        CredentialsDir = Value(
            "--credentials-dir",
            "DIR",
            "Instead of the options above: contains any of ca.crt, tls.crt, tls.key and etcd-root-password."
        ),
        SwitchFile = Value(
            "--switch-file",
            "FILE",
            "Run unattended, as in a pod: retry after every failure, and switch over when FILE contains true."
        ),
        StatusUrl = Value(
            "--listen-status-urls",
            "URL",
            "With --switch-file: serves the progress as JSON at /status.",
            "http://127.0.0.1:2385"
        );

    static readonly Option<bool> SwitchAtOnce = Switch("--switch", "Switch over as soon as the copy has caught up.");

    static readonly MemberFlagOptions Member = MemberFlagOptions.Only(
        "data-dir",
        "wal-dir",
        "name",
        "initial-advertise-peer-urls",
        "initial-cluster-token"
    );

    public static Command Create()
    {
        var command = new Command("migrate", Description)
            .WithOptions([From, .. CredentialOptions.All, CredentialsDir])
            .WithOptions([SwitchAtOnce, SwitchFile, StatusUrl, .. Member.All]);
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
            return CommandInvoker.Fail(parsed, e is OperationCanceledException ? "given up" : e.Message);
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
        if (parsed.GetValue(SwitchFile) is { } file)
        {
            await new UnattendedMigration(Open, member, file, OwnPod(), Report).RunAsync(
                parsed.GetUrl(StatusUrl)!,
                signals.Stopping
            );
            return;
        }
        if (parsed.GetValue(SwitchAtOnce))
            requested.SetResult();
        else
            _ = Task.Run(() =>
            {
                // Its end is not an answer: the command may run without a terminal.
                if (Console.In.ReadLine() is not null)
                    requested.TrySetResult();
            });
        using var etcd = Open(Report);
        var switchOver = new SwitchOver(_ => requested.Task, "Enter switches over, Ctrl-C gives up");
        await new Migration(etcd, member, switchOver, Report).RunAsync(signals.Stopping);
        var log = member.WalDirectory is { } directory ? $"--wal-dir {directory} " : "";
        Console.WriteLine(
            $"Stop etcd, and start the store in its place: store --data-dir {member.DataDirectory} {log}--name"
                + $" {member.Name} ..."
        );

        EtcdSource Open(Action<string> report) =>
            new([.. urls.Select(url => new MemberClient(SourceOf(parsed, url)))], report);
    }

    static void Report(string progress) => Console.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {progress}");

    static void Validate(ParseResult parsed)
    {
        if (!parsed.IsGiven(From))
            throw new ConfigurationException("--from must be a client URL of etcd, such as https://127.0.0.1:2379");
        if (parsed.GetValue<string>("--data-dir") is null)
            throw new ConfigurationException("--data-dir is required: the new data directory to create");
        if (parsed.IsGiven(StatusUrl) && !parsed.IsGiven(SwitchFile))
            throw new ConfigurationException("--listen-status-urls goes with --switch-file");
        if (parsed.GetUrl(StatusUrl) is not { Scheme: "http" })
            throw new ConfigurationException("--listen-status-urls must be an address such as http://127.0.0.1:2385");
    }

    static MemberOptions SourceOf(ParseResult parsed, Uri url)
    {
        if (parsed.GetValue(CredentialsDir) is not { } directory)
            return CredentialOptions.Read(parsed, url);
        string? Existing(string name) => Path.Combine(directory, name) is var file && File.Exists(file) ? file : null;
        var (cert, key, password) = (Existing("tls.crt"), Existing("tls.key"), Existing("etcd-root-password"));
        if (cert is null != key is null)
            throw new MigrationException(
                $"{directory} has only one of tls.crt and tls.key; they go together",
                MigrationFailure.CredentialsInvalid
            );
        return new(url, Existing("ca.crt"), cert, key, password is null ? null : "root", password);
    }

    /// <summary>Returns null outside a pod.</summary>
    static PodIdentity? OwnPod()
    {
        static string? Of(string name) => Environment.GetEnvironmentVariable(name);
        return (Of("POD_NAMESPACE"), Of("POD_NAME"), Of("POD_UID")) is ({ } space, { } name, { Length: > 0 } uid)
            ? new(space, name, uid)
            : null;
    }
}
