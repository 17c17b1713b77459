using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace Store.Client.Times;

/// <summary>
/// The time zone of this process, as the C library and therefore <c>date</c> read it. TimeZoneInfo.Local is not used,
/// because it silently falls back to UTC for a POSIX rule such as TZ=EST5.
/// </summary>
public static partial class SystemZone
{
    const string DefaultFile = "/etc/localtime";

    public static LocalZone Current { get; } = Load();

    static LocalZone Load()
    {
        if (FindProblem(Environment.GetEnvironmentVariable("TZ")) is { } problem)
            return new(_ => null, problem);
        ReadZone();
        return new(OffsetAt, "the local time zone has no offset for that date");
    }

    /// <summary>The C library also falls back to UTC, if it finds neither a zone file nor a rule.</summary>
    static string? FindProblem(string? variable)
    {
        if (variable is null)
            return new FileInfo(DefaultFile).LinkTarget is null || IsZoneFile(DefaultFile)
                ? null
                : $"the local time zone is unknown, because {DefaultFile} links to no zone file";
        var name = variable.TrimStart(':');
        var directory = Environment.GetEnvironmentVariable("TZDIR") is { Length: > 0 } set
            ? set
            : "/usr/share/zoneinfo";
        return
            name is "" or "UTC" or "GMT" or "Etc/UTC" || IsZoneFile(Path.Combine(directory, name)) || Rule.IsMatch(name)
            ? null
            : $"the local time zone is unknown, because TZ={variable} is neither a zone in {directory} nor a complete"
                + " POSIX rule";
    }

    static bool IsZoneFile(string path)
    {
        try
        {
            using var file = File.OpenHandle(path);
            Span<byte> magic = stackalloc byte[4];
            return RandomAccess.Read(file, magic, fileOffset: 0) == magic.Length && magic.SequenceEqual("TZif"u8);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    static ZoneOffset? OffsetAt(DateTimeOffset instant) =>
        ToLocalTime(instant.ToUnixTimeSeconds(), out var time) == 0
            ? null
            : new ZoneOffset(TimeSpan.FromSeconds(time.OffsetSeconds), Marshal.PtrToStringUTF8(time.Name) ?? "");

    [LibraryImport("libc", EntryPoint = "tzset")]
    private static partial void ReadZone();

    [LibraryImport("libc", EntryPoint = "localtime_r")]
    private static partial nint ToLocalTime(in long unixSeconds, out BrokenDownTime time);

    const string RuleName = "([A-Za-z]{3,}|<[A-Za-z0-9+-]{3,}>)",
        RuleOffset = "[+-]?([01]?[0-9]|2[0-3])(:[0-5][0-9]){0,2}",
        RuleChange = @",(M(1[0-2]|[1-9])\.[1-5]\.[0-6]|J?[0-9]{1,3})(/[+-]?[0-9]{1,3}(:[0-5][0-9]){0,2})?";

    /// <summary>Daylight saving time must have its dates, because C libraries assume different ones.</summary>
    [GeneratedRegex(
        $@"\A{RuleName}{RuleOffset}({RuleName}({RuleOffset})?{RuleChange}{RuleChange})?\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000
    )]
    static partial Regex Rule { get; }

    /// <summary>The fields tm_gmtoff and tm_zone of struct tm, on 64-bit Linux and macOS.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 56)]
    readonly struct BrokenDownTime
    {
        [FieldOffset(40)]
        public readonly long OffsetSeconds;

        [FieldOffset(48)]
        public readonly nint Name;
    }
}
