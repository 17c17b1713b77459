using System.Collections.Immutable;
using Store.Protocol;
using Store.Telemetry.Logging;

namespace Store.Config;

/// <summary>The value of one flag. Its syntax is already checked against the flag's kind.</summary>
/// <param name="given">Null if the flag has its default.</param>
sealed class FlagValue(Flag flag, string? given, ICollection<string> notices)
{
    /// <summary>Sums of such periods cannot overflow in any unit that timers use.</summary>
    public static readonly TimeSpan LongestPeriod = TimeSpan.FromDays(3650);

    /// <summary>.NET's timers accept 49.7 days, and some add a margin to the period.</summary>
    static readonly TimeSpan LongestTimer = TimeSpan.FromDays(30);

    public bool IsSet => given is not null;

    public FlagValue Default => new(flag, null, notices);

    public string Text => given ?? flag.Default;

    public bool Boolean => FlagSyntax.Boolean(Text)!.Value;

    public long Number => FlagSyntax.Number(Text)!.Value;

    public TimeSpan Duration => GoDuration.Parse(Text)!.Value;

    public long Size => FlagSyntax.Size(Text)!.Value;

    public ImmutableArray<string> List =>
        [.. Text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)];

    public int InRange(int min, int max) =>
        Number >= min && Number <= max ? (int)Number : throw MustBe($"between {min} and {max}, not {Number}");

    public string OneOf(params string[] allowed) =>
        allowed.Contains(Text) ? Text : throw MustBe($"one of {string.Join(", ", allowed)}, not '{Text}'");

    /// <summary>Returns the duration, lowered to what a timer supports.</summary>
    public TimeSpan TimerPeriod()
    {
        if (Duration <= LongestTimer)
            return Duration;
        Notice($"is lowered to {GoDuration.Format(LongestTimer)}, the most that there is");
        return LongestTimer;
    }

    /// <summary>Returns the duration, raised to the minimum. etcd accepts less, so that is no error.</summary>
    public TimeSpan AtLeast(TimeSpan least)
    {
        if (Duration > LongestPeriod)
            throw MustBe($"at most {LongestPeriod.TotalHours:0}h (10 years), not {Text}");
        if (Duration >= least)
            return Duration;
        Notice($"is raised to {GoDuration.Format(least)}, the least that there is");
        return least;
    }

    /// <summary>Adds a warning to the startup log, after the flag's name and value.</summary>
    public void Notice(string text) => notices.Add($"--{flag.Name} {Text} {text}");

    public ConfigurationException MustBe(string expected) => new($"--{flag.Name} must be {expected}");
}
