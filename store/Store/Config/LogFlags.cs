using System.Text.Json;
using Microsoft.Extensions.Logging;
using Store.Protocol;
using Store.Telemetry.Logging;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>The flags of logging.</summary>
static class LogFlags
{
    const string Journal = "systemd/journal";

    public static readonly IReadOnlyList<Flag> All =
    [
        Text("log-outputs", "default", "'default' (stderr), or a list of 'stderr', 'stdout' and paths of files."),
        Text("log-level", "info", "debug, info, warn, error, panic or fatal."),
        Text("log-format", "json", "'json' or 'console'."),
        Boolean("enable-log-rotation", "false", "Put log files aside when they are full."),
        Text(
            "log-rotation-config-json",
            "{\"maxsize\": 100, \"maxage\": 0, \"maxbackups\": 0, \"localtime\": false, \"compress\": false}",
            "Megabytes of a log file, days and number of those put aside (0: no limit)."
        ),
    ];

    public static LogOptions Read(FlagValues flags)
    {
        var outputs = flags["log-outputs"].List;
        if (outputs.IsEmpty)
            throw new ConfigurationException("--log-outputs must not be empty");
        if (outputs.Length > 1 && outputs.Contains("default"))
            throw new ConfigurationException(
                "--log-outputs: 'default' stands alone; name stderr or stdout beside files"
            );
        if (outputs.Contains(Journal))
        {
            flags.Notice($"--log-outputs {Journal}: lines go to standard error, from where systemd takes them");
            outputs = [.. outputs.Select(output => output == Journal ? "stderr" : output).Distinct()];
        }
        var rotates = flags["enable-log-rotation"].Boolean;
        if (rotates && !outputs.Any(LogOptions.IsFile))
            throw new ConfigurationException("--enable-log-rotation needs a file in --log-outputs");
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

    /// <summary>etcd's JSON: maxsize in MiB (0 is 100), maxage in days and maxbackups in files (0 is no limit),
    /// localtime, compress.</summary>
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
                BytesMax = (Number("maxsize") is > 0 and var size ? size : 100L) << 20,
                AgeMax = TimeSpan.FromDays(Number("maxage")),
                FilesMax = Number("maxbackups"),
                LocalTime = Flag("localtime"),
                Compress = Flag("compress"),
            };
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException or FormatException)
        {
            throw new ConfigurationException(
                $"--log-rotation-config-json is not such JSON as {{\"maxsize\": 100, \"maxage\": 0,"
                    + $" \"maxbackups\": 0}}: {exception.Message}"
            );
        }
    }
}
