using System.Collections.Immutable;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Store.Protocol;

namespace Store.Server;

/// <summary>The flags of logging.</summary>
static class LogFlags
{
    const string Journal = "systemd/journal";

    public static LogOptions Read(FlagValues flags)
    {
        ImmutableArray<string> outputs =
        [
            .. flags
                .Text("log-outputs")
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries),
        ];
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
        var rotates = flags.Boolean("enable-log-rotation");
        if (rotates && !outputs.Any(LogOptions.IsFile))
            throw new ConfigurationException("--enable-log-rotation needs a file in --log-outputs");
        return new()
        {
            Level = Level(flags.Text("log-level")),
            Json = ServerOptionsReader.OneOf(flags, "log-format", "json", "console") == "json",
            Outputs = outputs,
            Rotation = rotates ? Rotation(flags.Text("log-rotation-config-json")) : null,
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
