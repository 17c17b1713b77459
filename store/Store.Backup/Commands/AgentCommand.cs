using System.CommandLine;
using Microsoft.Extensions.Logging;
using Store.Backup.Catalog;
using Store.Backup.Loops;
using Store.Backup.Planning;
using Store.Backup.Scratch;
using Store.Backup.Startup;
using Store.Backup.Targets;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Client;
using Store.Config;
using Store.Node.Versioning;
using Store.Protocol;
using Store.Telemetry.Logging;
using static Store.Cli.Options.CommandOptions;

namespace Store.Backup.Commands;

/// <summary>Implements <c>store agent</c>, which runs the backup agent alongside a member.</summary>
public static class AgentCommand
{
    const string Description = """
        Back up the cluster continuously.
        Run one agent alongside each member. Only one agent is active and takes backups at any given time.
        If authentication is enabled, the agent's user needs the store:backup role.
        Unlike the client commands, the agent ignores the ETCDCTL_ environment variables.
        """;

    static readonly (BackupSchedule Schedule, RetentionPolicy Retention) Default = (
        BackupSchedule.Default,
        RetentionPolicy.Default
    );

    static readonly Option<string> Location = Vocabulary.Location(
            "Backup target (required): a directory on a separate volume, s3://BUCKET/PREFIX,"
                + " azblob://CONTAINER/PREFIX or gs://BUCKET/PREFIX."
        ),
        SecondLocation = Value(
            "--second-location",
            "LOCATION",
            "Second backup target, which gets its own backups with the same key and retention. An outage of one"
                + " location does not affect the other."
        ),
        EncryptionKey = Value(
            "--encryption-key-file",
            "FILE",
            "File with the 32-byte key (raw, hexadecimal or base64) used to encrypt backups with AES-256-GCM. If the"
                + " file also contains an RSA public key (PEM), restoring requires the private key. Once a location has"
                + " a key, agents without one do not write to it."
        ),
        ClusterName = Value(
            "--cluster-name",
            "NAME",
            "Name to record in the backups, by which a restore can find the cluster's latest backup set."
        ),
        ScratchDir = Value(
            "--scratch-dir",
            "DIR",
            "Directory for restore verification and history queries. Requires free space of up to three times the"
                + " database size.",
            "agent-scratch"
        ),
        ScratchLimit = Value(
            "--scratch-limit",
            "BYTES",
            "Maximum scratch space to use. A verification or query that needs more fails."
        ),
        Endpoint = Value(
            "--endpoints",
            "URLS",
            "Client URL of the agent's member, or unix:///PATH for a socket. Specify only one.",
            "http://127.0.0.1:2379"
        ),
        IncrementalInterval = Value(
            "--incremental-interval",
            "DURATION",
            "Interval between incremental backups.",
            Default.Schedule.IncrementalInterval
        ),
        FullInterval = Value(
            "--full-interval",
            "DURATION",
            "Interval between full backups. One is also taken when the incremental backups since the last one have"
                + " grown to 1.5 times its size, and to 256 MiB.",
            Default.Schedule.FullInterval
        ),
        FullRateLimit = Value(
            "--full-rate-limit",
            "BYTES",
            "Maximum bytes per second, before compression, that a full backup or a merge reads. 0 means unlimited; a"
                + " full backup yields to the member's clients in any case.",
            0
        ),
        VerificationInterval = Value(
            "--verification-interval",
            "DURATION",
            "Interval between restore verifications of the latest backup. The first follows the first full backup."
                + " With 0s, verifications run only on request.",
            "168h"
        ),
        PitrRetentionDays = Value(
            "--pitr-retention-days",
            "N",
            "Length of the point-in-time recovery window in days, counted back from the latest backup. A backup is"
                + " kept while this flag or any --keep flag retains it.",
            Default.Retention.PitrDays
        ),
        KeepHourly = Value(
            "--keep-hourly",
            "N",
            "Keep the latest full backup for each of the last N hours that have a backup. All recovery points since the"
                + " oldest of those backups are also kept.",
            Default.Retention.Hourly
        ),
        KeepDaily = Value(
            "--keep-daily",
            "N",
            "Keep the latest full backup for each of the last N days that have a backup.",
            Default.Retention.Daily
        ),
        KeepWeekly = Value(
            "--keep-weekly",
            "N",
            "Keep the latest full backup for each of the last N weeks that have a backup.",
            Default.Retention.Weekly
        ),
        KeepMin = Value(
            "--keep-min",
            "N",
            "Minimum number of full backups to keep, regardless of age.",
            Default.Retention.MinFullBackups
        ),
        GarbageGrace = Value(
            "--orphan-grace-period",
            "DURATION",
            "Grace period before deleting an object that does not belong to any backup.",
            "6h"
        ),
        MetricsUrl = Value(
            "--listen-metrics-urls",
            "URL",
            "URL that serves /metrics, /status and /health. If --cert is not set, this URL also serves POST"
                + " /full?after=ID, which requests a full backup newer than ID. If STORE_REQUEST_TOKEN is set, that"
                + " request must be authenticated with the token.",
            "http://127.0.0.1:2385"
        ),
        ControlUrl = Value(
            "--listen-control-urls",
            "URL",
            "URL that serves POST /full?after=ID over mTLS, using --cert, --key and --cacert."
        );

    static readonly Option<bool> Unencrypted = Switch(
        "--unencrypted",
        "Store backups without encryption. Required for a new location if --encryption-key-file is not set. The"
            + " operator's agents follow spec.backup.unencrypted instead."
    );

    static readonly MemberFlagOptions Logging = MemberFlagOptions.Only("log-level", "log-format");

    /// <summary>The options that determine when backups are taken, and how long they are kept.</summary>
    public static IEnumerable<Option> PolicyOptions =>
        [
            IncrementalInterval,
            FullInterval,
            FullRateLimit,
            VerificationInterval,
            PitrRetentionDays,
            KeepHourly,
            KeepDaily,
            KeepWeekly,
            KeepMin,
        ];

    /// <summary>Checks the values of flags that another command passes to the agent.</summary>
    /// <exception cref="ConfigurationException">A value is invalid.</exception>
    public static void Check(string[] flags) => ReadOptions(Create().Parse(flags));

    public static Command Create()
    {
        var command = new Command("agent", Description)
            .WithOptions([Location, .. ObjectStoreOptions.All, EncryptionKey, Unencrypted])
            .WithOptions([SecondLocation, .. ObjectStoreOptions.Second.All])
            .WithOptions([ClusterName, ScratchDir, ScratchLimit])
            .WithOptions([Endpoint, .. ConnectionSettings.All])
            .WithOptions([.. PolicyOptions, GarbageGrace])
            .WithOptions([MetricsUrl, ControlUrl, .. Logging.All]);
        command.SetAction(RunAsync);
        return command;
    }

    static async Task RunAsync(ParseResult parsed)
    {
        using var lines = EtcdLoggerProvider.Open(Logging.Read(parsed).Log, TimeProvider.System);
        ProcessExit.FlushOnCrash(lines.Flush);
        using var logging = LoggerFactory.Create(builder => builder.SetMinimumLevel(LogLevel.Trace).AddProvider(lines));
        using var signals = new StopSignals();
        await AgentProcess.RunAsync(ReadOptions(parsed), ServerVersion.Product, logging, signals.Stopping);
    }

    /// <exception cref="ConfigurationException">An option is invalid.</exception>
    internal static AgentOptions ReadOptions(ParseResult parsed)
    {
        var location = parsed.GetValue(Location)
            ?? throw new ConfigurationException("--location is required; see 'store agent --help'");
        if (parsed.GetValue(Unencrypted) && parsed.IsSpecified(EncryptionKey))
            throw new ConfigurationException($"specify either {EncryptionKey.Name} or {Unencrypted.Name}, not both");
        var first = ObjectStoreOptions.Read(parsed, Location.Name, location);
        var options = new AgentOptions
        {
            Location = first,
            SecondLocation = ReadSecondLocation(parsed, first),
            ClusterName = parsed.GetValue(ClusterName),
            EncryptionKeyFile = parsed.GetValue(EncryptionKey),
            // Use a subdirectory, because the agent empties it and the configured directory may contain other files.
            ScratchDirectory = Path.GetFullPath(Path.Combine(parsed.GetRequiredValue(ScratchDir), "unfinished")),
            MaxScratchBytes = parsed.GetNumber(ScratchLimit),
            Eviction = EvictionLimits.Parse(Environment.GetEnvironmentVariable(EvictionLimits.Variable)),
            // The variables in an administrator's shell would let the agent run as root, or against another member.
            Member = ConnectionSettings.Read(
                FlagReader.WithoutVariables(parsed),
                MemberUrl(parsed.GetValue(Endpoint)!)
            ),
            Schedule = new(Positive(FullInterval), Positive(IncrementalInterval)),
            Retention = new(
                Count(PitrRetentionDays),
                Count(KeepHourly),
                Count(KeepDaily),
                Count(KeepWeekly),
                Count(KeepMin)
            ),
            FullRateLimit = parsed.GetNumber(FullRateLimit)!.Value,
            VerificationInterval = parsed.GetDuration(VerificationInterval)!.Value,
            GarbageGracePeriod = Positive(GarbageGrace),
            ListenUrl = parsed.GetUrl(MetricsUrl)!,
            ControlUrl = parsed.GetUrl(ControlUrl),
            RequestToken = Environment.GetEnvironmentVariable("STORE_REQUEST_TOKEN"),
        };
        var pod = Environment.GetEnvironmentVariable(OperatorSidecar.PodVariable);
        return options with
        {
            AllowsUnencrypted = parsed.GetValue(Unencrypted) || OperatorSidecar.Matches(options, pod),
        };

        TimeSpan Positive(Option<string> option) =>
            parsed.GetDuration(option) is { Ticks: > 0 } duration
                ? duration
                : throw new ConfigurationException($"{option.Name} must be greater than 0s");

        int Count(Option<string> option) =>
            parsed.GetNumber(option) is <= 100_000 and { } count
                ? (int)count
                : throw new ConfigurationException(
                    $"{option.Name} must be at most 100000, not {parsed.GetNumber(option)}"
                );
    }

    static LocationOptions? ReadSecondLocation(ParseResult parsed, LocationOptions first)
    {
        if (parsed.GetValue(SecondLocation) is not { } text)
            return ObjectStoreOptions.Second.All.FirstOrDefault(parsed.IsSpecified) is { } unexpected
                ? throw new ConfigurationException($"{unexpected.Name} requires {SecondLocation.Name}")
                : null;
        var second = ObjectStoreOptions.Second.Read(parsed, SecondLocation.Name, text);
        var (one, other) = (DirectoryOf(first), DirectoryOf(second));
        return one.StartsWith(other, StringComparison.Ordinal) || other.StartsWith(one, StringComparison.Ordinal)
            ? throw new ConfigurationException(
                $"{Location.Name} and {SecondLocation.Name} must be different locations that do not contain each other"
            )
            : second;
    }

    /// <summary>Returns a text that ends with a slash, and that identifies a location and its server.</summary>
    static string DirectoryOf(LocationOptions location) =>
        (
            location switch
            {
                LocationOptions.LocalDirectory(var path) => path,
                LocationOptions.S3 bucket => $"s3 {bucket.Endpoint} {bucket.Bucket}/{bucket.Prefix}",
                LocationOptions.Azure container =>
                    $"azblob {container.Endpoint} {container.Account} {container.Container}/{container.Prefix}",
                LocationOptions.Gcs bucket => $"gs {bucket.Endpoint} {bucket.Bucket}/{bucket.Prefix}",
            }
        ).TrimEnd('/') + "/";

    static Uri MemberUrl(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url) && MemberOptions.IsUnixSocket(url)
            ? url
            : ParseUrl(Endpoint, text);
}
