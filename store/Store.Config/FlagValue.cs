using System.Collections.Immutable;
using Store.Protocol;
using Store.Telemetry.Logging;

namespace Store.Config;

/// <summary>
/// Represents the value of one flag, whose syntax has already been validated against the flag's kind.
/// </summary>
/// <param name="specified">The specified value, or <c>null</c> if the flag has its default.</param>
public sealed class FlagValue(Flag flag, string? specified, ICollection<string> notices)
{
    /// <summary>
    /// The maximum configurable period. It is small enough that adding several periods cannot overflow in any time unit
    /// that timers use.
    /// </summary>
    public static readonly TimeSpan MaxPeriod = TimeSpan.FromDays(3650);

    /// <summary>
    /// The maximum timer period. .NET timers support up to 49.7 days, and some callers add a margin to the period.
    /// </summary>
    static readonly TimeSpan MaxTimerPeriod = TimeSpan.FromDays(30);

    public bool IsSet => specified is not null;

    public FlagValue Default => new(flag, null, notices);

    public string Text => specified ?? flag.Default;

    public bool Boolean => FlagSyntax.Boolean(Text)!.Value;

    public long Number => FlagSyntax.Number(Text)!.Value;

    public TimeSpan Duration => GoDuration.Parse(Text)!.Value;

    public long Size => ByteSize.Parse(Text)!.Value;

    public ImmutableArray<string> List =>
        [.. Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];

    public int InRange(int min, int max) =>
        Number >= min && Number <= max ? (int)Number : throw MustBe($"between {min} and {max}, not {Number}");

    public string OneOf(params string[] allowed) =>
        allowed.Contains(Text) ? Text : throw MustBe($"one of {string.Join(", ", allowed)}, not '{Text}'");

    /// <summary>Returns the duration, capped at the maximum timer period.</summary>
    public TimeSpan TimerPeriod()
    {
        if (Duration <= MaxTimerPeriod)
            return Duration;
        Notice($"was lowered to the maximum of {GoDuration.Format(MaxTimerPeriod)}");
        return MaxTimerPeriod;
    }

    /// <summary>
    /// Returns the duration, raised to the minimum if necessary. A smaller value is not an error, because etcd accepts
    /// it.
    /// </summary>
    public TimeSpan AtLeast(TimeSpan minimum)
    {
        if (Duration > MaxPeriod)
            throw MustBe($"at most {MaxPeriod.TotalHours:0}h (10 years), not {Text}");
        if (Duration >= minimum)
            return Duration;
        Notice($"was raised to the minimum of {GoDuration.Format(minimum)}");
        return minimum;
    }

    /// <summary>Adds a warning to the startup log, prefixed with the flag's name and value.</summary>
    public void Notice(string text) => notices.Add($"--{flag.Name} {Text} {text}");

    public ConfigurationException MustBe(string expected) => new($"--{flag.Name} must be {expected}");
}
