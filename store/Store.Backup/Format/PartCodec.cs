using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Store.Storage.Files;

namespace Store.Backup.Format;

/// <summary>
/// Implements the format of a part, which is one stored object of a backup and is created by <see cref="PartEncoder"/>.
/// A part contains up to <see cref="MaxPlainBytes"/> bytes of content, compressed with Zstandard and, if a key is
/// configured, encrypted with AES-256-GCM.
/// </summary>
/// <remarks>
/// <code>
///   bytes 0-3    "SCBP"
///   byte 4       format version (1)
///   byte 5       flags (1 = encrypted)
///   bytes 6-7    zero
///   bytes 8-11   content length, big-endian
///   next 28      12-byte nonce and 16-byte tag (only if encrypted)
///   remainder    Zstandard frame
/// </code>
/// The tag also authenticates the header and the part's name ("id/number"), so a part that was moved or that belongs to
/// another backup fails to decrypt. Nonces are random, so one key can encrypt about 2^32 parts (64 PiB).
/// </remarks>
static class PartCodec
{
    public const int MaxPlainBytes = 16 << 20;
    const int HeaderBytes = 12,
        NonceBytes = 12,
        TagBytes = 16;
    const int SealBytes = NonceBytes + TagBytes;
    const byte Format = 1,
        Encrypted = 1;

    /// <summary>
    /// Limits the window that a frame can make the decoder allocate to <see cref="MaxPlainBytes"/>. The encoder uses
    /// 2 MiB.
    /// </summary>
    const int MaxWindowLog2 = 24;

    static ReadOnlySpan<byte> Magic => "SCBP"u8;

    /// <summary>Returns the offset of the Zstandard frame within a part.</summary>
    public static int FrameOffset(DataKey? key) => HeaderBytes + (key is null ? 0 : SealBytes);

    /// <summary>
    /// Writes the header of a part that already contains its Zstandard frame. If a key is provided, the frame is
    /// encrypted in place.
    /// </summary>
    public static void Seal(Span<byte> part, int plainBytes, DataKey? key, string backup, int number)
    {
        WriteHeader(part, plainBytes, key is null ? (byte)0 : Encrypted);
        if (key is null)
            return;
        var nonce = part.Slice(HeaderBytes, NonceBytes);
        var frame = part[FrameOffset(key)..];
        RandomNumberGenerator.Fill(nonce);
        using var cipher = new AesGcm(key.Bytes, TagBytes);
        cipher.Encrypt(
            nonce,
            frame,
            frame,
            part.Slice(HeaderBytes + NonceBytes, TagBytes),
            AssociatedData(part, backup, number)
        );
    }

    /// <summary>Decrypts and decompresses a part.</summary>
    /// <returns>
    /// The content in chunks. Each chunk is valid until the next chunk is requested. Only the last chunk is shorter
    /// than <see cref="Disk.MaxCallBytes"/>.
    /// </returns>
    /// <exception cref="BackupException">The part is damaged or was encrypted with a different key.</exception>
    public static IEnumerable<ReadOnlyMemory<byte>> Decode(byte[] part, DataKey? key, string backup, int number)
    {
        if (part.Length < HeaderBytes || !part.AsSpan(0, 4).SequenceEqual(Magic))
            throw Damaged(backup, number, "invalid header");
        if (part[4] != Format)
            throw Damaged(
                backup,
                number,
                $"unsupported format {part[4]} (expected {Format}); use the version that wrote the backup"
            );
        var length = BinaryPrimitives.ReadInt32BigEndian(part.AsSpan(8));
        if (length is < 0 or > MaxPlainBytes)
            throw Damaged(backup, number, $"invalid content length {length}");
        var body = part[5] == Encrypted ? Decrypt(part, key, backup, number) : part.AsMemory(HeaderBytes);
        return Decompress(body, length, backup, number);
    }

    static ReadOnlyMemory<byte> Decrypt(byte[] part, DataKey? key, string backup, int number)
    {
        if (key is null)
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"backup {backup} is encrypted; specify its key with --encryption-key-file (encryptionKeySecretRef on"
                    + $" Kubernetes)"
            );
        if (part.Length < HeaderBytes + SealBytes)
            throw Damaged(backup, number, "it is truncated");
        var plain = new byte[part.Length - HeaderBytes - SealBytes];
        try
        {
            using var cipher = new AesGcm(key.Bytes, TagBytes);
            cipher.Decrypt(
                part.AsSpan(HeaderBytes, NonceBytes),
                part.AsSpan(HeaderBytes + SealBytes),
                part.AsSpan(HeaderBytes + NonceBytes, TagBytes),
                plain,
                AssociatedData(part, backup, number)
            );
            return plain;
        }
        catch (AuthenticationTagMismatchException)
        {
            throw Damaged(backup, number, "it was modified or encrypted with a different key");
        }
    }

    static IEnumerable<ReadOnlyMemory<byte>> Decompress(
        ReadOnlyMemory<byte> frame,
        int length,
        string backup,
        int number
    )
    {
        using var decompressor = new ZstandardDecoder(MaxWindowLog2);
        var chunk = new byte[Disk.MaxCallBytes];
        for (var status = OperationStatus.DestinationTooSmall; status != OperationStatus.Done; )
        {
            int consumed,
                written;
            try
            {
                status = decompressor.Decompress(frame.Span, chunk, out consumed, out written);
            }
            catch (Exception exception) when (exception is IOException or InvalidDataException)
            {
                // The frame requires a larger window or a dictionary.
                throw Damaged(backup, number, "it cannot be decompressed");
            }
            frame = frame[consumed..];
            length -= written;
            if (
                status is OperationStatus.InvalidData or OperationStatus.NeedMoreData
                || length < 0
                || (status == OperationStatus.Done && length > 0)
            )
                throw Damaged(backup, number, "it cannot be decompressed");
            yield return chunk.AsMemory(0, written);
        }
    }

    static void WriteHeader(Span<byte> part, int plainBytes, byte flags)
    {
        Magic.CopyTo(part);
        part[4] = Format;
        part[5] = flags;
        BinaryPrimitives.WriteInt32BigEndian(part[8..], plainBytes);
    }

    static byte[] AssociatedData(ReadOnlySpan<byte> part, string backup, int number) =>
        [.. part[..HeaderBytes], .. Encoding.UTF8.GetBytes($"{backup}/{number}")];

    static BackupException Damaged(string backup, int number, string reason) =>
        new(
            BackupFailure.Damaged,
            $"part {number} of backup {backup} is damaged: {reason}; restore from another backup"
        );
}
