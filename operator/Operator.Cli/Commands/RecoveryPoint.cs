using System.CommandLine.Parsing;
using System.Globalization;
using Store.Client;
using static Store.Protocol.History.PointInTime;

namespace Operator.Cli.Commands;

/// <summary>The value of <c>--at</c>, as the fields of a StoreRestore. Exactly one of them is set.</summary>
sealed record RecoveryPoint(string? Time, long? Revision)
{
    /// <summary>Parses the syntax of the store's commands. An age is relative to the local clock.</summary>
    public static RecoveryPoint? Parse(ArgumentResult result)
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        switch (PointInTimeSyntax.Parse(result.Tokens[0].Value, out _))
        {
            case { PointCase: PointOneofCase.Revision } point:
                return new RecoveryPoint(Time: null, point.Revision);
            case { PointCase: PointOneofCase.TimeMs } point:
                return FromUnixMilliseconds(point.TimeMs);
            case { PointCase: PointOneofCase.AgeMs } point when point.AgeMs <= now:
                return FromUnixMilliseconds(now - point.AgeMs);
            default:
                result.AddError("--at must be a revision, an age such as 10m, or a time such as 2026-11-27T20:34:00Z.");
                return null;
        }
    }

    static RecoveryPoint FromUnixMilliseconds(long milliseconds)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
        return new RecoveryPoint(
            time.ToString("yyyy-MM-dd'T'HH:mm:ss.FFF'Z'", CultureInfo.InvariantCulture),
            Revision: null
        );
    }
}
