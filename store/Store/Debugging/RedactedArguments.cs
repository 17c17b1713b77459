namespace Store.Debugging;

/// <summary>Provides the command line of this process with passwords redacted.</summary>
static class RedactedArguments
{
    public static IReadOnlyList<string> All { get; } = [.. Redact(Environment.GetCommandLineArgs())];

    /// <summary>Redacts passwords in both the "--flag=value" and the "--flag value" form.</summary>
    internal static IEnumerable<string> Redact(IEnumerable<string> arguments)
    {
        var isSecret = false;
        foreach (var argument in arguments)
        {
            var equals = argument.IndexOf('=', StringComparison.Ordinal);
            if (isSecret)
                yield return "...";
            else if (IsPassword(argument) && equals >= 0)
                yield return argument[..equals] + "=...";
            else
                yield return argument;
            isSecret = !isSecret && IsPassword(argument) && equals < 0;
        }
    }

    static bool IsPassword(string argument) =>
        argument.StartsWith('-') && argument.Contains("password", StringComparison.Ordinal);
}
