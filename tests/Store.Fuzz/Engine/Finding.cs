using System.Text.RegularExpressions;

namespace Store.Fuzz;

/// <summary>Describes a failure that an input caused.</summary>
/// <param name="Cause">
/// An identifier for the failure that is also used as a file name. Inputs that fail in the same way at the same
/// location share an identifier.
/// </param>
sealed partial record Finding(string Cause, string Details)
{
    public static Finding Of(Exception exception)
    {
        var details = exception.ToString();
        var frame = StoreFrame().Match(details).Groups["method"].Value;
        return new(string.Concat($"{frame}-{exception.GetType().Name}".Where(IsFileNameCharacter)), details);
    }

    static bool IsFileNameCharacter(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-';

    [GeneratedRegex(@" at Store\.(?!Raft\.Invariant|Fuzz\.Parser)(?<method>[^(\[]+)")]
    private static partial Regex StoreFrame();
}
