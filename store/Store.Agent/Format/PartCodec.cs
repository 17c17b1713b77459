using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Store.Storage;
using ZstdSharp;

namespace Store.Agent.Format;

/// <summary>
/// One stored object of a backup, as <see cref="PartEncoder"/> makes it: up to <see cref="PlainBytesMax"/> of its
/// content, compressed with Zstandard, then encrypted with AES-256-GCM if there is a key.
/// </summary>
/// <remarks>
/// bytes 0-3   "SCBP"
/// byte 4      format, 1
/// byte 5      flags: 1 encrypted
/// bytes 6-7   zero
/// bytes 8-11  length of the content, big-endian
/// then, if encrypted, 12 bytes of nonce and 16 of tag
/// then the Zstandard frame
///
/// The tag also covers the header and the part's name, "id/number": a part that was moved to another place, or that
/// comes from another backup, does not open. Nonces are random: with one key some 2^32 parts may be written, 64 PiB.
/// </remarks>
static class PartCodec
{
    public const int PlainBytesMax = 16 << 20;
    const int HeaderBytes = 12,
        NonceBytes = 12,
        TagBytes = 16;
    const int SealBytes = NonceBytes + TagBytes;
    const byte Format = 1,
        Encrypted = 1;

    static ReadOnlySpan<byte> Magic => "SCBP"u8;

    /// <summary>Where the Zstandard frame begins in a part.</summary>
    public static int FrameAt(DataKey? key) => HeaderBytes + (key is null ? 0 : SealBytes);

    /// <summary>Finishes a part whose frame is in place already.</summary>
    public static void Seal(Span<byte> part, int plainBytes, DataKey? key, string backup, int number)
    {
        WriteHeader(part, plainBytes, key is null ? (byte)0 : Encrypted);
        if (key is null)
            return;
        var nonce = part.Slice(HeaderBytes, NonceBytes);
        var frame = part[FrameAt(key)..];
        RandomNumberGenerator.Fill(nonce);
        using var cipher = new AesGcm(key.Bytes, TagBytes);
        cipher.Encrypt(
            nonce,
            frame,
            frame,
            part.Slice(HeaderBytes + NonceBytes, TagBytes),
            Bound(part, backup, number)
        );
    }

    /// <returns>The content in pieces, each good until the next one is asked for; only the last is shorter than
    /// <see cref="Disk.CallBytesMax"/>.</returns>
    /// <exception cref="BackupException">Damaged, or encrypted with another key.</exception>
    public static IEnumerable<ReadOnlyMemory<byte>> Decode(byte[] part, DataKey? key, string backup, int number)
    {
        if (part.Length < HeaderBytes || !part.AsSpan(0, 4).SequenceEqual(Magic))
            throw Damaged(backup, number, "it is no part of a backup");
        if (part[4] != Format)
            throw Damaged(
                backup,
                number,
                $"it has format {part[4]}, this program knows {Format}; use the version that wrote it"
            );
        var length = BinaryPrimitives.ReadInt32BigEndian(part.AsSpan(8));
        if (length is < 0 or > PlainBytesMax)
            throw Damaged(backup, number, $"it claims {length} bytes");
        var body = part[5] == Encrypted ? Decrypt(part, key, backup, number) : part.AsMemory(HeaderBytes);
        return Decompress(body, length, backup, number);
    }

    static ReadOnlyMemory<byte> Decrypt(byte[] part, DataKey? key, string backup, int number)
    {
        if (key is null)
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"backup {backup} is encrypted; give its key with --encryption-key-file (on Kubernetes the"
                    + " field is encryptionKeySecretRef)"
            );
        if (part.Length < HeaderBytes + SealBytes)
            throw Damaged(backup, number, "it was cut off");
        var plain = new byte[part.Length - HeaderBytes - SealBytes];
        try
        {
            using var cipher = new AesGcm(key.Bytes, TagBytes);
            cipher.Decrypt(
                part.AsSpan(HeaderBytes, NonceBytes),
                part.AsSpan(HeaderBytes + SealBytes),
                part.AsSpan(HeaderBytes + NonceBytes, TagBytes),
                plain,
                Bound(part, backup, number)
            );
            return plain;
        }
        catch (AuthenticationTagMismatchException)
        {
            throw Damaged(backup, number, "it was changed, or encrypted with another key");
        }
    }

    static IEnumerable<ReadOnlyMemory<byte>> Decompress(
        ReadOnlyMemory<byte> frame,
        int length,
        string backup,
        int number
    )
    {
        using var decompressor = new Decompressor();
        var piece = new byte[Disk.CallBytesMax];
        for (var status = OperationStatus.DestinationTooSmall; status != OperationStatus.Done; )
        {
            status = decompressor.UnwrapStream(frame.Span, piece, out var consumed, out var written);
            frame = frame[consumed..];
            length -= written;
            // With a full piece there may be more to come of what was taken in.
            var isCutOff = status == OperationStatus.NeedMoreData && written < piece.Length;
            if (
                status == OperationStatus.InvalidData
                || isCutOff
                || length < 0
                || (status == OperationStatus.Done && length > 0)
            )
                throw Damaged(backup, number, "it cannot be decompressed");
            yield return piece.AsMemory(0, written);
        }
    }

    static void WriteHeader(Span<byte> part, int plainBytes, byte flags)
    {
        Magic.CopyTo(part);
        part[4] = Format;
        part[5] = flags;
        BinaryPrimitives.WriteInt32BigEndian(part[8..], plainBytes);
    }

    static byte[] Bound(ReadOnlySpan<byte> part, string backup, int number) =>
        [.. part[..HeaderBytes], .. Encoding.UTF8.GetBytes($"{backup}/{number}")];

    static BackupException Damaged(string backup, int number, string how) =>
        new(BackupFailure.Damaged, $"part {number} of backup {backup} is damaged: {how}; restore from another backup");
}
