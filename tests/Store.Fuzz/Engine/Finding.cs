using System.Text.RegularExpressions;

namespace Store.Fuzz;

/// <param name="Cause">A file name that is equal for inputs that fail in the same way at the same place.</param>
sealed partial record Finding(string Cause, string Details)
{
    public static Finding Of(Exception exception)
    {
        var details = exception.ToString();
        var frame = StoreFrame().Match(details).Groups["method"].Value;
        return new(string.Concat($"{frame}-{exception.GetType().Name}".Where(IsPlain)), details);
    }

    static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-';

    [GeneratedRegex(@" at Store\.(?!Raft\.Invariant|Fuzz\.Parser)(?<method>[^(\[]+)")]
    private static partial Regex StoreFrame();
}
