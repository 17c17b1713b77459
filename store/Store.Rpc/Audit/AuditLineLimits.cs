namespace Store.Rpc.Audit;

/// <summary>Bounds on the parts of an audit line, and so on its size.</summary>
/// <param name="TextChars">Of a name or message.</param>
/// <param name="WrittenKeys">How many written keys are listed.</param>
/// <param name="ReadKeys">How many other keys are listed.</param>
/// <param name="KeysBytes">Of all written keys together, and of all other keys together.</param>
/// <param name="RequestBytes">Of the JSON copy of the request, at the level Request.</param>
public sealed record AuditLineLimits(int TextChars, int WrittenKeys, int ReadKeys, int KeysBytes, int RequestBytes)
{
    /// <summary>Lists every key that a transaction can write under the default --max-txn-ops, in less than 512 KiB. A
    /// transaction of 128 puts takes less than 64 KiB.</summary>
    public static readonly AuditLineLimits Authorized = new(1 << 10, 2_048, 128, 24 << 10, 16 << 10);

    /// <summary>Less than 8 KiB.</summary>
    public static readonly AuditLineLimits Unauthorized = new(128, 4, 4, 256, 512);

    /// <summary>Truncated text ends with "...".</summary>
    public string Shorten(string text) => text.Length <= TextChars ? text : text[..TextChars] + "...";
}
