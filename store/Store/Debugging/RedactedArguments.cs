namespace Store.Debugging;

/// <summary>The command line of this process, with passwords redacted.</summary>
static class RedactedArguments
{
    public static IReadOnlyList<string> All { get; } = [.. Hide(Environment.GetCommandLineArgs())];

    /// <summary>The value stands in the flag itself, or is the next argument.</summary>
    internal static IEnumerable<string> Hide(IEnumerable<string> arguments)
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
