using System.CommandLine.Parsing;
using System.Globalization;
using Store.Client.Times;

namespace Operator.Cli.Commands;

/// <summary>The value of <c>--at</c>, as the fields of a StoreRestore. Exactly one of them is set.</summary>
sealed record RecoveryPoint(string? Time, long? Revision)
{
    /// <summary>Parses the syntax of the store's commands. An age is relative to the local clock.</summary>
    public static RecoveryPoint? Parse(ArgumentResult result)
    {
        var now = DateTimeOffset.UtcNow;
        try
        {
            var point = PointInTimeSyntax.Parse(result.Tokens[0].Value, now, SystemZone.Current, out _);
            if (point.HasRevision)
                return new RecoveryPoint(Time: null, point.Revision);
            var milliseconds = point.HasTimeMs ? point.TimeMs : now.ToUnixTimeMilliseconds() - point.AgeMs;
            if (milliseconds >= 0)
                return FromUnixMilliseconds(milliseconds);
            result.AddError($"{FlagOf(result)} must not be earlier than 1970.");
        }
        catch (FormatException exception)
        {
            result.AddError($"{FlagOf(result)}: {exception.Message}.");
        }
        return null;
    }

    /// <summary>Parses the same syntax, but rejects a revision.</summary>
    public static RecoveryPoint? ParseTime(ArgumentResult result)
    {
        var point = Parse(result);
        if (point is { Revision: not null })
            result.AddError($"{FlagOf(result)} must be a time or an age, not a revision.");
        return point;
    }

    static string FlagOf(ArgumentResult result) => ((OptionResult)result.Parent!).Option.Name;

    static RecoveryPoint FromUnixMilliseconds(long milliseconds)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
        return new RecoveryPoint(
            time.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture),
            Revision: null
        );
    }
}
