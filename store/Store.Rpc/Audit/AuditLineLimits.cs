namespace Store.Rpc.Audit;

/// <summary>The limits on the fields of an audit log line. Together, they bound the total size of the line.</summary>
/// <param name="TextChars">The maximum length of a name or message, in characters.</param>
/// <param name="WrittenKeys">The maximum number of written keys to list.</param>
/// <param name="ReadKeys">The maximum number of read keys to list.</param>
/// <param name="KeysBytes">
/// The maximum total size of the keys in bytes, applied separately to written and read keys.
/// </param>
/// <param name="RequestBytes">
/// The maximum size in bytes of the request's JSON representation, which is logged at the Request audit level.
/// </param>
public sealed record AuditLineLimits(int TextChars, int WrittenKeys, int ReadKeys, int KeysBytes, int RequestBytes)
{
    /// <summary>
    /// The limits for authorized calls. They are high enough to list every key that a transaction can write with the
    /// default <c>--max-txn-ops</c>, and they keep a line below 512 KiB. The line for a transaction with 128 puts stays
    /// below 64 KiB.
    /// </summary>
    public static readonly AuditLineLimits Authorized = new(
        TextChars: 1 << 10,
        WrittenKeys: 2_048,
        ReadKeys: 128,
        KeysBytes: 24 << 10,
        RequestBytes: 16 << 10
    );

    /// <summary>The limits for unauthorized calls, which keep a line below 8 KiB.</summary>
    public static readonly AuditLineLimits Unauthorized = new(
        TextChars: 128,
        WrittenKeys: 4,
        ReadKeys: 4,
        KeysBytes: 256,
        RequestBytes: 512
    );

    /// <summary>Truncates text to <see cref="TextChars"/> characters and appends "..." if it was longer.</summary>
    public string Truncate(string text) => text.Length <= TextChars ? text : text[..TextChars] + "...";
}
