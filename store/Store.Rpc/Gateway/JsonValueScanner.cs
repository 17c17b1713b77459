using System.Buffers;

namespace Store.Rpc.Gateway;

/// <summary>
/// Finds where a JSON value ends while its bytes come in, and looks at each of them once. It does not judge the value:
/// what it takes for one may be no JSON.
/// </summary>
struct JsonValueScanner
{
    static readonly SearchValues<byte> Blanks = SearchValues.Create(" \t\r\n"u8);
    static readonly SearchValues<byte> Marks = SearchValues.Create("\"{}[]"u8);
    static readonly SearchValues<byte> TextMarks = SearchValues.Create("\"\\"u8);
    static readonly SearchValues<byte> WordEnds = SearchValues.Create(" \t\r\n,:{}[]\""u8);

    int depth;
    bool isEscaped;
    State state;

    enum State : byte
    {
        Before,
        InText,
        InWord,
        Between,
    }

    /// <summary>Takes the next bytes. True when the value has ended in them.</summary>
    public bool Passes(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var at = state switch
            {
                State.Before => bytes.IndexOfAnyExcept(Blanks),
                State.InText => isEscaped ? 0 : bytes.IndexOfAny(TextMarks),
                State.InWord => bytes.IndexOfAny(WordEnds),
                _ => bytes.IndexOfAny(Marks),
            };
            if (at < 0)
                return false;
            if (Ends(bytes[at]))
                return true;
            bytes = bytes[(at + 1)..];
        }
        return false;
    }

    bool Ends(byte mark)
    {
        if (state == State.InWord)
            return true;
        if (state == State.InText)
        {
            if (isEscaped || mark == '\\')
            {
                isEscaped = !isEscaped;
                return false;
            }
            state = State.Between;
            return depth == 0;
        }
        switch (mark)
        {
            case (byte)'"':
                state = State.InText;
                return false;
            case (byte)'{' or (byte)'[':
                depth++;
                state = State.Between;
                return false;
            case (byte)'}' or (byte)']':
                return --depth <= 0;
            default:
                state = State.InWord;
                return false;
        }
    }
}
