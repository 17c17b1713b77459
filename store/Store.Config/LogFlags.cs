using System.Text.Json;
using Microsoft.Extensions.Logging;
using Store.Protocol;
using Store.Telemetry.Logging;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the logging flags.</summary>
static class LogFlags
{
    const string Journal = "systemd/journal";

    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            "log-outputs",
            "default",
            "Log destinations: 'default' (stderr), or a comma-separated list of 'stderr', 'stdout' and file paths."
        ),
        Text("log-level", "info", "Log level: debug, info, warn, error, panic or fatal."),
        Text("log-format", "json", "Log format: 'json' or 'console'."),
        Boolean("enable-log-rotation", "false", "Rotate log files when they reach their maximum size."),
        Text(
            "log-rotation-config-json",
            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}",
            "Log rotation settings as JSON: maxsize in megabytes, maxage in days and maxbackups in files. A maxage or"
                + " maxbackups of 0 means no limit."
        ),
    ];

    public static LogOptions Read(FlagValues flags)
    {
        var outputs = flags["log-outputs"].List;
        if (outputs.IsEmpty)
            throw new ConfigurationException("--log-outputs must not be empty");
        if (outputs.Length > 1 && outputs.Contains("default"))
            throw new ConfigurationException(
                "--log-outputs: 'default' cannot be combined with other outputs; use stderr or stdout instead"
            );
        if (outputs.Contains(Journal))
        {
            flags.Notice(
                $"--log-outputs {Journal}: logs are written to standard error, which systemd forwards to the journal"
            );
            outputs = [.. outputs.Select(output => output == Journal ? "stderr" : output).Distinct()];
        }
        var rotates = flags["enable-log-rotation"].Boolean;
        if (rotates && !outputs.Any(LogOptions.IsFile))
            throw new ConfigurationException("--enable-log-rotation requires a file in --log-outputs");
        return new()
        {
            Level = Level(flags["log-level"].Text),
            Json = flags["log-format"].OneOf("json", "console") == "json",
            Outputs = outputs,
            Rotation = rotates ? Rotation(flags["log-rotation-config-json"].Text) : null,
        };
    }

    static LogLevel Level(string name) =>
        name.ToLowerInvariant() switch
        {
            "debug" => LogLevel.Debug,
            "info" or "" => LogLevel.Information,
            "warn" => LogLevel.Warning,
            "error" => LogLevel.Error,
            "dpanic" or "panic" or "fatal" => LogLevel.Critical,
            _ => throw new ConfigurationException(
                $"--log-level must be debug, info, warn, error, panic or fatal, not '{name}'"
            ),
        };

    /// <summary>
    /// Parses etcd's log rotation JSON, which has the fields maxsize, maxage, maxbackups, localtime and compress.
    /// maxsize is in MiB, and 0 selects 100 MiB. maxage is in days and maxbackups is a number of files. For both, 0
    /// means no limit.
    /// </summary>
    static LogRotation Rotation(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            var fields = document.RootElement;
            int Number(string name) =>
                fields.TryGetProperty(name, out var value) && value.GetInt32() is >= 0 and < 1 << 20 and var number
                    ? number
                    : 0;
            bool Flag(string name) => fields.TryGetProperty(name, out var value) && value.GetBoolean();
            return new()
            {
                MaxBytes = (Number("maxsize") is > 0 and var size ? size : 100L) << 20,
                MaxAge = TimeSpan.FromDays(Number("maxage")),
                MaxFiles = Number("maxbackups"),
                LocalTime = Flag("localtime"),
                Compress = Flag("compress"),
            };
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or FormatException)
        {
            throw new ConfigurationException(
                $"--log-rotation-config-json must be a JSON object such as {{\"maxsize\": 100, \"maxage\": 0,"
                    + $" \"maxbackups\": 0}}: {exception.Message}"
            );
        }
    }
}
