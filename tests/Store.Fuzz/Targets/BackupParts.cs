using Store.Backup;
using Store.Backup.Format;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the decoder of an unencrypted backup part, which consists of a header and a Zstandard frame.
/// </summary>
sealed class BackupParts : Parser
{
    public override IEnumerable<byte[]> Seeds()
    {
        using var encoder = new PartEncoder(key: null, "backup");
        foreach (var count in new[] { 0, 3, 300 })
        {
            _ = encoder.Add(Utf8(string.Join(' ', Enumerable.Range(0, count).Select(number => number * number))));
            yield return encoder.Finish(number: 0);
        }
    }

    public override void Run(byte[] input)
    {
        try
        {
            using var plain = PartCodec.Decode(input, key: null, "backup", number: 0);
            Require(plain.Length <= PartCodec.MaxBlockBytes, "the decoded size of a part is within the limit");
        }
        catch (BackupException)
        {
            // Rejecting the input is a valid outcome.
        }
    }
}
