using System.Globalization;
using System.Text.RegularExpressions;

namespace Store.Backup.Format;

/// <summary>
/// The name of a backup in the log of a history, which has the backups that are not permanently merged yet.
/// </summary>
/// <remarks>
/// <code>
///   SET/log/HISTORY/0000000000000/000130-00000000000000000135-next
///   SET/log/HISTORY/0000000000000/000190-00000000000000000199-after-100-104-20261127T203400Z-1f2e3d4c
/// </code>
/// The first name is the <see cref="Placement.Slot"/> after revision 130 and index 135. The second backup ends at
/// revision 190. Names sort by position, so a listing can start after those that were merged and deleted. Some servers
/// read a whole directory for each listing, so the revision is split.
/// </remarks>
/// <param name="To">The end of the backup, or <c>null</c> for a slot.</param>
sealed partial record LogName(string Directory, string History, Position From, Position? To)
{
    const string Log = "/log/";
    const long RevisionsPerDirectory = 1_000_000;

    public static string PrefixOf(string directory) => directory + Log;

    public static string PrefixOf(string directory, string history) => $"{directory}{Log}{history}/";

    /// <summary>Returns the object with which an agent tests whether the server has conditional writes.</summary>
    public static string ProbeOf(string directory) => $"{directory}{Log}probe";

    /// <summary>Returns what sorts before all backups that extend past a position.</summary>
    public static string Before(string directory, string history, Position position) =>
        $"{PrefixOf(directory, history)}{position.Revision / RevisionsPerDirectory:D13}/"
        + $"{position.Revision % RevisionsPerDirectory:D6}-{position.AppliedIndex:D20}-";

    public static string SlotAfter(Manifest backup) =>
        Before(backup.DirectoryPath, backup.History, backup.Position) + "next";

    public static string Of(Manifest backup) =>
        backup.Placement == Placement.Slot
            ? Before(backup.DirectoryPath, backup.History, backup.Start) + "next"
            : Before(backup.DirectoryPath, backup.History, backup.Position)
                + $"after-{backup.From}-{backup.FromIndex}-{backup.Id}";

    /// <summary>Returns whether a history's ID is safe to use in a name.</summary>
    public static bool IsValidHistory(string history) =>
        history.Length is > 0 and <= 64 && history.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '-');

    /// <summary>Parses a name, or returns <c>null</c> for any other object.</summary>
    public static LogName? Parse(string name)
    {
        if (Pattern().Match(name) is not { Success: true, Groups: var groups })
            return null;
        if (PositionOf(groups["high"].Value + groups["low"].Value, groups["index"].Value) is not { } named)
            return null;
        var (directory, history) = (groups["directory"].Value, groups["history"].Value);
        if (!groups["from"].Success)
            return new(directory, history, named, To: null);
        return PositionOf(groups["from"].Value, groups["fromIndex"].Value) is { } from
            ? new(directory, history, from, named)
            : null;
    }

    /// <summary>Returns whether a merged backup has replaced this one.</summary>
    public bool IsCoveredBy(Manifest merged) =>
        merged.History == History
        && merged.Start <= From
        && From < merged.Position
        && (To is not { } to || (to <= merged.Position && (From, to) != (merged.Start, merged.Position)));

    static Position? PositionOf(string revision, string index) =>
        long.TryParse(revision, CultureInfo.InvariantCulture, out var number)
        && ulong.TryParse(index, CultureInfo.InvariantCulture, out var applied)
            ? new(number, applied)
            : null;

    [GeneratedRegex(
        @"\A(?<directory>[^/]+)/log/(?<history>[^/]+)/(?<high>[0-9]{13})/(?<low>[0-9]{6})-(?<index>[0-9]{20})-"
            + @"(next|after-(?<from>[0-9]{1,19})-(?<fromIndex>[0-9]{1,20})-[0-9]{8}T[0-9]{6}Z-[0-9a-f]{8})\z",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 1000
    )]
    private static partial Regex Pattern();
}
