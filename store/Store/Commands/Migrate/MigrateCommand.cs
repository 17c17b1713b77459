using System.Runtime.InteropServices;
using Store.Agent;
using Store.Protocol;
using Store.Server;
using Store.State;
using Store.Storage;

namespace Store;

/// <summary>`store migrate`: from its flags to its end; what it does stands at <see cref="Migration"/>.</summary>
static class MigrateCommand
{
    const string Name = "store migrate";
    const PosixSignal UserSignal = (PosixSignal)10;

    const string Help = """
        Usage:
          store migrate --from URL --data-dir DIR [flags]
                                                  Copy a running etcd, follow it, and switch over when told to.

        It makes the data directory of the first member of a new cluster, with every key, revision, lease
        and user of etcd. etcd serves its clients meanwhile. Enter, or the signal USR1, switches over: etcd
        takes no more writes, the rest is copied and compared. Then stop etcd, and start the store in its
        place. `etcdctl alarm disarm` lets etcd go on instead.

        Where from:
          --from URL[,URL...]                     Client URLs of etcd, 3.4 or later.
                                                  While one does not answer, the next is asked.
          --cacert FILE, --cert FILE, --key FILE  As etcdctl's.
          --user root, --password-file FILE       When authentication is on.
          --credentials-dir DIR                   Instead of these: what is there of ca.crt, tls.crt, tls.key and
                                                  etcd-root-password.
          --switch                                Switch over as soon as it has caught up.

        Without anybody at a terminal, as in a pod:
          --switch-file FILE                      Switch over when it says "true".
                                                  Whatever is wrong before is tried again.
          --listen-status-urls 'http://127.0.0.1:2385'
                                                  /status (JSON) says how far the copy is.

        The member, as it will be started:
          --data-dir DIR                          Must not be there, or be empty.
          --wal-dir DIR                           A folder of its own for the log, as etcd had it.
                                                  etcd's files may stay there.
          --name 'default'
          --initial-advertise-peer-urls 'http://localhost:2380'
          --initial-cluster-token 'etcd-cluster'
        """;

    static readonly string[] OfMember =
    [
        "data-dir",
        "wal-dir",
        "name",
        "initial-advertise-peer-urls",
        "initial-cluster-token",
    ];
    static readonly string[] Flags =
    [
        .. OfMember,
        "from",
        "cacert",
        "cert",
        "key",
        "user",
        "password-file",
        "credentials-dir",
        "switch",
        "switch-file",
        "listen-status-urls",
        "help",
    ];

    public static async Task<int> RunAsync(string[] arguments)
    {
        try
        {
            var given = CommandArguments.Parse(Name, arguments, Flags, "switch");
            if (given.WantsHelp)
                Console.WriteLine(Help);
            else
                await RunAsync(given);
            return 0;
        }
        catch (OperationCanceledException)
        {
            await Console.Error.WriteLineAsync($"{Name}: given up");
            return 1;
        }
        catch (Exception e) when (e is ConfigurationException || IsExpected(e))
        {
            await Console.Error.WriteLineAsync($"{Name}: {e.Message}");
            return 1;
        }
    }

    /// <summary>Its message says what to do.</summary>
    public static bool IsExpected(Exception e) =>
        e
            is MigrationException
                or BackendFormatException
                or BackupException
                or StorageException
                or BootException
                or IOException
                or UnauthorizedAccessException;

    static async Task RunAsync(CommandArguments given)
    {
        var (urls, member) = (UrlsOf(given), MemberOf(given));
        using var stopping = new CancellationTokenSource();
        var told = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
        using var switching = PosixSignalRegistration.Create(UserSignal, signal =>
        {
            signal.Cancel = true;
            told.TrySetResult();
        });
        if (given.TextOrNull("switch-file") is { } file)
        {
            await new UnattendedMigration(Open, member, file, OwnPod(), Tell).RunAsync(
                StatusUrlOf(given),
                stopping.Token
            );
            return;
        }
        if (given.Has("switch"))
            told.SetResult();
        else
            _ = Task.Run(() =>
            {
                // Its end is not an answer: the command may run without a terminal.
                if (Console.In.ReadLine() is not null)
                    told.TrySetResult();
            });
        using var etcd = Open(Tell);
        var switchOver = new SwitchOver(_ => told.Task, "Enter switches over, Ctrl-C gives up");
        await new Migration(etcd, member, switchOver, Tell).RunAsync(stopping.Token);
        var log = member.WalDirectory is { } folder ? $"--wal-dir {folder} " : "";
        Console.WriteLine(
            $"Stop etcd, and start the store in its place: store --data-dir {member.DataDirectory} {log}--name"
                + $" {member.Name} ..."
        );

        EtcdSource Open(Action<string> tell) =>
            new([.. urls.Select(url => new MemberClient(SourceOf(given, url)))], tell);

        void Stop(PosixSignalContext signal)
        {
            signal.Cancel = true;
            stopping.Cancel();
        }
    }

    static void Tell(string news) => Console.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {news}");

    static IReadOnlyList<Uri> UrlsOf(CommandArguments given)
    {
        if (given.HasFile)
            throw new ConfigurationException($"'{given.File}' is no flag; etcd's URL stands behind --from");
        if (given.Has("cert") != given.Has("key"))
            throw new ConfigurationException("--cert and --key go together");
        if (given.Has("user") != given.Has("password-file"))
            throw new ConfigurationException("--user and --password-file go together");
        if (given.Has("listen-status-urls") && !given.Has("switch-file"))
            throw new ConfigurationException("--listen-status-urls goes with --switch-file");
        return
        [
            .. (given.TextOrNull("from") ?? "")
                .Split(',')
                .Select(text =>
                    Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
                        ? url
                        : throw new ConfigurationException(
                            "--from must be a client URL of etcd, such as https://127.0.0.1:2379"
                        )
                ),
        ];
    }

    static MemberOptions SourceOf(CommandArguments given, Uri url)
    {
        if (given.TextOrNull("credentials-dir") is not { } folder)
            return new(
                url,
                given.TextOrNull("cacert"),
                given.TextOrNull("cert"),
                given.TextOrNull("key"),
                given.TextOrNull("user"),
                given.TextOrNull("password-file")
            );
        string? There(string name) => Path.Combine(folder, name) is var file && File.Exists(file) ? file : null;
        var (cert, key, password) = (There("tls.crt"), There("tls.key"), There("etcd-root-password"));
        if (cert is null != key is null)
            throw new MigrationException(
                $"{folder} has only one of tls.crt and tls.key; they go together",
                MigrationFailure.CredentialsInvalid
            );
        return new(url, There("ca.crt"), cert, key, password is null ? null : "root", password);
    }

    static Uri StatusUrlOf(CommandArguments given) =>
        Uri.TryCreate(given.TextOrNull("listen-status-urls") ?? "http://127.0.0.1:2385", UriKind.Absolute, out var url)
        && url.Scheme is "http"
            ? url
            : throw new ConfigurationException("--listen-status-urls must be an address such as http://127.0.0.1:2385");

    /// <summary>Null where nobody has said that this is a pod.</summary>
    static PodIdentity? OwnPod()
    {
        static string? Of(string name) => Environment.GetEnvironmentVariable(name);
        return (Of("POD_NAMESPACE"), Of("POD_NAME"), Of("POD_UID")) is ({ } space, { } name, { Length: > 0 } uid)
            ? new(space, name, uid)
            : null;
    }

    /// <summary>The start of a member knows these flags, and how they must fit together.</summary>
    static ServerOptions MemberOf(CommandArguments given)
    {
        if (!given.Has("data-dir"))
            throw new ConfigurationException("--data-dir is missing: say where the store's data shall be");
        var flags = OfMember.Where(given.Has).Select(name => $"--{name}={given.Text(name)}").ToList();
        return CommandLine.Parse(flags, _ => null) switch
        {
            CommandLine.Serve serve => serve.Options,
            CommandLine.Wrong wrong => throw new ConfigurationException(wrong.Message),
            _ => throw new System.Diagnostics.UnreachableException(),
        };
    }
}
