using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Store.Backup.Format;

/// <summary>
/// Implements the format of a block, which is compressed with Zstandard and, if a key is configured, encrypted with
/// AES-256-GCM. A part is one stored object of a backup. At feature level 1, it is a single block of up to
/// <see cref="MaxPlainBytes"/> bytes of content (<see cref="PartEncoder"/>). From level 2 on, it is a sequence of
/// blocks.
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
/// The tag also authenticates the header and the block's name ("id/number"), so a block that was moved or that belongs
/// to another backup fails to decrypt. Nonces are random, so one key can encrypt about 2^32 blocks.
/// </remarks>
static class PartCodec
{
    public const int MaxPlainBytes = 16 << 20;

    /// <summary>The limit of any block's content. It has room for the largest value that a member accepts.</summary>
    public const int MaxBlockBytes = 64 << 20;

    /// <summary>
    /// The Zstandard compression level. At level 3, compression takes most of the time of a full backup.
    /// </summary>
    const int Level = 1;

    /// <summary>The number for which the index of a backup's content is encrypted.</summary>
    public const int IndexNumber = -1;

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

    /// <summary>
    /// Compresses and encrypts a block. Its frame has a checksum, because a block can be read without the rest of its
    /// part, which the manifest's hash covers.
    /// </summary>
    public static PooledBytes Encode(ReadOnlySpan<byte> plain, DataKey? key, string backup, int number)
    {
        var offset = FrameOffset(key);
        var block = new PooledBytes(offset + (int)ZstandardEncoder.GetMaxCompressedLength(plain.Length))
        {
            Length = offset,
        };
        using var compressor = new ZstandardEncoder(
            new ZstandardCompressionOptions { Quality = Level, AppendChecksum = true }
        );
        var status = compressor.Compress(plain, block.Free, out _, out var written, isFinalBlock: true);
        Raft.Invariant.Require(status == OperationStatus.Done);
        block.Length += written;
        block.Memory.Span[..HeaderBytes].Clear();
        Seal(block.Memory.Span, plain.Length, key, backup, number);
        return block;
    }

    /// <summary>Decrypts and decompresses a block.</summary>
    /// <exception cref="BackupException">The block is damaged or was encrypted with a different key.</exception>
    public static PooledBytes Decode(ReadOnlySpan<byte> block, DataKey? key, string backup, int number)
    {
        if (block.Length < HeaderBytes || !block.StartsWith(Magic))
            throw Damaged(backup, number, "invalid header");
        if (block[4] != Format)
            throw Damaged(
                backup,
                number,
                $"unsupported format {block[4]} (expected {Format}); use the version that wrote the backup"
            );
        var length = BinaryPrimitives.ReadInt32BigEndian(block[8..]);
        if (length is < 0 or > MaxBlockBytes)
            throw Damaged(backup, number, $"invalid content length {length}");
        if (key is not null)
        {
            using var frame = Decrypt(block, key, backup, number);
            return Decompress(frame.Memory.Span, length, backup, number);
        }
        return block[5] == Encrypted
            ? throw new BackupException(
                BackupFailure.Misconfigured,
                $"backup {backup} is encrypted; specify its key with --encryption-key-file (encryptionKeySecretRef on"
                    + $" Kubernetes)"
            )
            : Decompress(block[HeaderBytes..], length, backup, number);
    }

    static PooledBytes Decrypt(ReadOnlySpan<byte> block, DataKey key, string backup, int number)
    {
        if (block.Length < HeaderBytes + SealBytes)
            throw Damaged(backup, number, "it is truncated");
        var encrypted = block[(HeaderBytes + SealBytes)..];
        var frame = new PooledBytes(encrypted.Length) { Length = encrypted.Length };
        try
        {
            using var cipher = new AesGcm(key.Bytes, TagBytes);
            cipher.Decrypt(
                block.Slice(HeaderBytes, NonceBytes),
                encrypted,
                block.Slice(HeaderBytes + NonceBytes, TagBytes),
                frame.Memory.Span,
                AssociatedData(block, backup, number)
            );
            return frame;
        }
        catch (AuthenticationTagMismatchException)
        {
            throw Damaged(backup, number, "it was modified or encrypted with a different key");
        }
    }

    static PooledBytes Decompress(ReadOnlySpan<byte> frame, int length, string backup, int number)
    {
        using var decompressor = new ZstandardDecoder(MaxWindowLog2);
        // The extra byte lets the decoder reach the end of the frame, or reveals that there is more content.
        var plain = new PooledBytes(length + 1);
        try
        {
            var status = decompressor.Decompress(frame, plain.Free[..(length + 1)], out _, out var written);
            plain.Length = written;
            if (status == OperationStatus.Done && written == length)
                return plain;
        }
        catch (Exception exception) when (exception is IOException or InvalidDataException)
        {
            // The frame requires a larger window or a dictionary.
        }
        plain.Dispose();
        throw Damaged(backup, number, "it cannot be decompressed");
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
            $"{(number == IndexNumber ? "the index" : $"block {number}")} of backup {backup} is damaged: {reason};"
                + " restore from another backup"
        );
}
