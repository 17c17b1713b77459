using System.Buffers;

namespace Store.Rpc.Gateway;

/// <summary>
/// Finds the end of a JSON value incrementally, examining each byte once. It does not validate the value, so the result
/// may not be valid JSON.
/// </summary>
struct JsonValueScanner
{
    static readonly SearchValues<byte> Whitespace = SearchValues.Create(" \t\r\n"u8);
    static readonly SearchValues<byte> StructuralCharacters = SearchValues.Create("\"{}[],"u8);
    static readonly SearchValues<byte> StringDelimiters = SearchValues.Create("\"\\"u8);
    static readonly SearchValues<byte> LiteralDelimiters = SearchValues.Create(" \t\r\n,:{}[]\""u8);

    int depth;
    bool isEscaped;
    State state;

    /// <summary>The number of strings, brackets and commas so far, which determines the cost of parsing.</summary>
    public long Tokens { get; private set; }

    enum State : byte
    {
        Before,
        InString,
        InLiteral,
        Between,
    }

    /// <summary>Scans the next bytes and returns <c>true</c> if they contain the end of the value.</summary>
    public bool Scan(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var index = state switch
            {
                State.Before => bytes.IndexOfAnyExcept(Whitespace),
                State.InString => isEscaped ? 0 : bytes.IndexOfAny(StringDelimiters),
                State.InLiteral => bytes.IndexOfAny(LiteralDelimiters),
                _ => bytes.IndexOfAny(StructuralCharacters),
            };
            if (index < 0)
                return false;
            if (IsEndOfValue(bytes[index]))
                return true;
            bytes = bytes[(index + 1)..];
        }
        return false;
    }

    bool IsEndOfValue(byte character)
    {
        if (state == State.InLiteral)
            return true;
        if (state == State.InString)
        {
            if (isEscaped || character == '\\')
            {
                isEscaped = !isEscaped;
                return false;
            }
            state = State.Between;
            return depth == 0;
        }
        Tokens++;
        switch (character)
        {
            case (byte)',':
                return depth == 0;
            case (byte)'"':
                state = State.InString;
                return false;
            case (byte)'{' or (byte)'[':
                depth++;
                state = State.Between;
                return false;
            case (byte)'}' or (byte)']':
                return --depth <= 0;
            default:
                state = State.InLiteral;
                return false;
        }
    }
}
