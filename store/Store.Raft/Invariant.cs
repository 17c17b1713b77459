using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Store.Raft;

/// <summary>
/// Provides assertions that are enabled in every build. A violated invariant terminates the process, because continuing
/// could spread the corruption.
/// </summary>
public static class Invariant
{
    public static void Require(
        [DoesNotReturnIf(false)] bool condition,
        [CallerArgumentExpression(nameof(condition))] string? expression = null,
        [CallerFilePath] string? file = null,
        [CallerLineNumber] int line = 0
    )
    {
        if (!condition)
            Fail(expression, file, line);
    }

    [DoesNotReturn]
    static void Fail(string? expression, string? file, int line) =>
        throw new InvariantException(
            $"{file?[(file.LastIndexOf('/') + 1)..]}:{line}: invariant does not hold: {expression}"
        );
}

/// <summary>
/// Thrown only by <see cref="Invariant"/>. The only code that catches it is the host, which then terminates the
/// process.
/// </summary>
public sealed class InvariantException(string message) : Exception(message);
