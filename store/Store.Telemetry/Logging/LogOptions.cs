using System.Collections.Immutable;
using Microsoft.Extensions.Logging;

namespace Store.Telemetry.Logging;

public sealed record LogOptions
{
    public LogLevel Level { get; init; } = LogLevel.Information;
    public bool Json { get; init; } = true;

    /// <summary>The log outputs. Each is "default" (stderr), "stderr", "stdout" or a file path.</summary>
    public ImmutableArray<string> Outputs { get; init; } = ["default"];

    /// <summary>The rotation settings, or <c>null</c> to disable log rotation.</summary>
    public LogRotation? Rotation { get; init; }

    public static bool IsFile(string output) => output is not ("default" or "stderr" or "stdout");
}

/// <summary>Specifies when a log file is rotated and how long rotated files are retained.</summary>
public sealed record LogRotation
{
    public long MaxBytes { get; init; } = 100 << 20;

    /// <summary>The maximum age of a rotated file. Zero means no limit.</summary>
    public TimeSpan MaxAge { get; init; }

    /// <summary>The maximum number of rotated files. Zero means no limit.</summary>
    public int MaxFiles { get; init; }
    public bool LocalTime { get; init; }
    public bool Compress { get; init; }
}
