using System.CommandLine;
using Microsoft.Extensions.Logging;
using Store.Agent.Backups;
using Store.Agent.Catalog;
using Store.Agent.Loops;
using Store.Agent.Startup;
using Store.Node.Versioning;
using Store.Protocol;
using Store.Startup;
using Store.Telemetry.Logging;
using static Store.Commands.CommandOptions;

namespace Store.Commands.Agent;

/// <summary>`store agent`: runs the backup agent beside a member.</summary>
static class AgentCommand
{
    const string Description = """
        Back up the cluster continuously.

        Run one agent beside each member; the agents elect the one that takes backups.
        If authentication is enabled, its user needs the role store:backup.
        """;

    static readonly (BackupSchedule Schedule, RetentionPolicy Retention) Default = (
        BackupSchedule.Default,
        RetentionPolicy.Default
    );

    static readonly Option<string> Location = Value(
            "--location",
            "LOCATION",
            "Required: a directory on a separate volume, s3://BUCKET/PREFIX or azblob://CONTAINER/PREFIX."
        ),
        EncryptionKey = Value(
            "--encryption-key-file",
            "FILE",
            "Encrypt with AES-256-GCM: 32 bytes, raw, hexadecimal or base64. If the file also contains an RSA public"
                + " key (PEM), a restore needs the private key."
        ),
        ScratchDir = Value(
            "--scratch-dir",
            "DIR",
            "For unfinished backups and restore verification: up to four times the size of the store.",
            "agent-scratch"
        ),
        ScratchLimit = Value(
            "--scratch-limit",
            "BYTES",
            "Fail a backup or verification that needs more scratch space."
        ),
        Endpoint = Value("--endpoint", "URL", "Client URL of the member.", "http://127.0.0.1:2379"),
        DeltaInterval = Value(
            "--delta-interval",
            "DURATION",
            "Time between incremental backups.",
            Default.Schedule.DeltaInterval
        ),
        FullInterval = Value(
            "--full-interval",
            "DURATION",
            "Time between full backups.",
            Default.Schedule.FullInterval
        ),
        FullRateLimit = Value(
            "--full-rate-limit",
            "BYTES",
            "Bytes per second that a full backup reads, stores and verifies; 0 is unlimited.",
            64 << 20
        ),
        DrillInterval = Value(
            "--drill-interval",
            "DURATION",
            "Time between restore verifications of the newest backup; 0s disables them.",
            "168h"
        ),
        KeepDays = Value(
            "--keep-every-moment-days",
            "N",
            "Days of point-in-time recovery before the newest backup. The default is 0 with --keep-hourly.",
            Default.Retention.EveryMomentDays
        ),
        KeepHourly = Value(
            "--keep-hourly",
            "N",
            "Keep the newest full backup of the last N hours that have one, and every point in time since.",
            Default.Retention.Hourly
        ),
        KeepDaily = Value("--keep-daily", "N", "Keep the newest full backup of N days.", Default.Retention.Daily),
        KeepWeekly = Value("--keep-weekly", "N", "Keep the newest full backup of N weeks.", Default.Retention.Weekly),
        KeepMin = Value("--keep-min", "N", "Keep N full backups, however old.", Default.Retention.FullMin),
        GarbageGrace = Value(
            "--garbage-grace",
            "DURATION",
            "Time after which an object that belongs to no backup is deleted.",
            "6h"
        ),
        MetricsUrl = Value(
            "--listen-metrics-urls",
            "URL",
            "Serves /metrics, /status and /health. Without --cert, it also serves POST /full?after=ID, which requests"
                + " a full backup newer than ID. If STORE_REQUEST_TOKEN is set, that request must prove the token.",
            "http://127.0.0.1:2385"
        ),
        ControlUrl = Value(
            "--listen-control-urls",
            "URL",
            "Serves POST /full?after=ID over mTLS, with --cert, --key and --cacert."
        );

    static readonly MemberFlagOptions Logging = MemberFlagOptions.Only("log-level", "log-format");

    public static Command Create()
    {
        var command = new Command("agent", Description)
            .WithOptions([Location, .. ObjectStoreOptions.All, EncryptionKey, ScratchDir, ScratchLimit])
            .WithOptions([Endpoint, .. CredentialOptions.All])
            .WithOptions([DeltaInterval, FullInterval, FullRateLimit, DrillInterval])
            .WithOptions([KeepDays, KeepHourly, KeepDaily, KeepWeekly, KeepMin, GarbageGrace])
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
        await AgentProcess.RunAsync(OptionsOf(parsed), ServerVersion.Own, logging, signals.Stopping);
    }

    static AgentOptions OptionsOf(ParseResult parsed)
    {
        var location = parsed.GetValue(Location)
            ?? throw new ConfigurationException("--location is required; see store agent --help");
        return new()
        {
            Location = ObjectStoreOptions.Read(parsed, Location.Name, location),
            EncryptionKeyFile = parsed.GetValue(EncryptionKey),
            // A subdirectory, because the agent empties it and the directory may contain other files.
            ScratchFolder = Path.GetFullPath(Path.Combine(parsed.GetRequiredValue(ScratchDir), "unfinished")),
            ScratchBytesMax = parsed.GetNumber(ScratchLimit),
            Member = CredentialOptions.Read(parsed, parsed.GetUrl(Endpoint)!),
            Schedule = new(Positive(FullInterval), Positive(DeltaInterval)),
            Retention = new(
                // A user who asks for hours of retention should not pay for days.
                parsed.IsGiven(KeepHourly) && !parsed.IsGiven(KeepDays)
                    ? 0
                    : Count(KeepDays),
                Count(KeepHourly),
                Count(KeepDaily),
                Count(KeepWeekly),
                Count(KeepMin)
            ),
            FullRateLimit = parsed.GetNumber(FullRateLimit)!.Value,
            DrillInterval = parsed.GetDuration(DrillInterval)!.Value,
            GarbageGrace = Positive(GarbageGrace),
            ListenUrl = parsed.GetUrl(MetricsUrl)!,
            ControlUrl = parsed.GetUrl(ControlUrl),
            RequestToken = Environment.GetEnvironmentVariable("STORE_REQUEST_TOKEN"),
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
}
