using System.Text;
using Store.Backup.Format;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Verifies that data is rejected if it was modified, moved or encrypted with a different key.</summary>
public sealed class PartTests
{
    static readonly BackupKey Key = BackupKey.TryParse(new byte[32])!;
    static readonly BackupKey Other = BackupKey.TryParse(Encoding.ASCII.GetBytes(new string('a', 64)))!;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(128 << 10)]
    [InlineData(1_000_000)]
    public void A_part_round_trips(int bytes)
    {
        var plain = new byte[bytes];
        new Random(bytes).NextBytes(plain.AsSpan(0, bytes / 2));
        Assert.Equal(plain, Decode(Encode(plain, null), null, "a", 1));
        var encrypted = Encode(plain, Key);
        Assert.Equal(plain, Decode(encrypted, Key, "a", 1));
        Assert.True(encrypted.Length < 100 + bytes * 0.6);
    }

    [Fact]
    public void Each_part_of_an_encoder_decodes_on_its_own()
    {
        var plain = new byte[300_000];
        new Random(1).NextBytes(plain);
        using var encoder = new PartEncoder(key: null, "a");
        for (var number = 0; number < 3; number++)
        {
            Assert.True(encoder.Add(plain).IsEmpty);
            Assert.Equal(plain, Decode(encoder.Finish(number), null, "a", number));
        }
    }

    /// <summary>The frame has no content size, checksum or dictionary, and a window of 2 MiB.</summary>
    [Fact]
    public void The_frame_header_is_that_of_the_first_release() =>
        Assert.Equal("28B52FFD0058", Convert.ToHexString(Encode(new byte[10], null), PartCodec.FrameOffset(null), 6));

    /// <param name="frame">The frame after its magic number. The valid frame for the content is 0058 090000 61.</param>
    [Theory]
    [InlineData("a window of 32 MiB", "0078 090000 61")]
    [InlineData("a dictionary", "015807 090000 61")]
    [InlineData("more content than declared", "0058 110000 6161")]
    [InlineData("less content than declared", "0058 010000")]
    [InlineData("no last block", "0058 080000 61")]
    public void An_unacceptable_frame_is_reported_as_damage(string fault, string frame)
    {
        Assert.Equal("a"u8.ToArray(), Decode(PartOf("0058 090000 61"), null, "a", 1));
        Assert.Contains("cannot be decompressed", Fail(PartOf(frame), null, fault, 1), StringComparison.Ordinal);

        static byte[] PartOf(string frame) =>
            [.. "SCBP"u8, 1, 0, 0, 0, 0, 0, 0, 1, .. Convert.FromHexString(string.Concat($"28B52FFD {frame}".Split()))];
    }

    [Fact]
    public void A_block_that_claims_a_large_content_does_not_allocate_it_each_time()
    {
        byte[] block = [.. "SCBP"u8, 1, 0, 0, 0, 1, 0, 0, 0];
        Fail(block, null, "a", 1);
        var before = GC.GetAllocatedBytesForCurrentThread();
        Fail(block, null, "a", 1);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
    }

    [Fact]
    public void An_encrypted_part_decodes_only_if_it_is_intact_in_its_original_position_and_has_its_key()
    {
        var part = Encode(new byte[100], Key);
        Assert.Contains("key with --encryption-key-file", Fail(part, null, "a", 1), StringComparison.Ordinal);
        Assert.Contains("different key", Fail(part, Other, "a", 1), StringComparison.Ordinal);
        Fail(part, Key, "a", 2);
        Fail(part, Key, "b", 1);
        for (var at = 0; at < part.Length; at++)
        {
            var damaged = part.ToArray();
            damaged[at] ^= 1;
            Fail(damaged, Key, "a", 1);
            if (at > 0)
                Fail(part[..at], Key, "a", 1);
        }
    }

    [Fact]
    public void Encrypting_the_same_content_twice_produces_different_ciphertexts() =>
        Assert.NotEqual(Encode(new byte[10], Key), Encode(new byte[10], Key));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_manifest_with_a_flipped_bit_is_rejected(bool encrypted)
    {
        var key = encrypted ? Key : null;
        var text = ManifestSerializer.Write(TestManifests.Full(7) with { KeyId = key?.Id }, key);
        var read = ManifestSerializer.Read("name", text, key);
        Assert.Equal((7, "full"), (read.To, read.Kind.ToString().ToLowerInvariant()));
        for (var at = 0; at < text.Length - 1; at++)
        {
            var damaged = text.ToArray();
            damaged[at] ^= 1;
            Assert.Throws<BackupException>(() => ManifestSerializer.Read("name", damaged, key));
            Assert.Throws<BackupException>(() => ManifestSerializer.Read("name", text[..at], key));
        }
    }

    /// <summary>Retention pauses while a backup is temporarily unreadable, and not if it is damaged.</summary>
    [Fact]
    public void A_manifest_of_a_higher_feature_level_is_not_mistaken_for_a_damaged_one()
    {
        var text = SignedJson.Write("""{ "featureLevel": 200, "kind": "differential" }""", Key);

        var error = Assert.Throws<BackupException>(() => ManifestSerializer.Read("m", text, Key));

        Assert.True(error.IsTemporarilyUnreadable);
        Assert.Contains("feature level 200", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_error_for_a_manifest_with_a_different_key_names_the_required_key()
    {
        var text = ManifestSerializer.Write(TestManifests.Full(7) with { KeyId = Key.Id }, Key);
        Assert.Matches(
            $"{Key.Id}.*--encryption-key-file.*{Other.Id}",
            Assert.Throws<BackupException>(() => ManifestSerializer.Read("m", text, Other)).Message
        );
        Assert.Contains(
            "key with --encryption-key-file",
            Assert.Throws<BackupException>(() => ManifestSerializer.Read("m", text, null)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void An_unencrypted_manifest_is_rejected_when_a_key_is_specified() =>
        Assert.Contains(
            "not encrypted",
            Assert
                .Throws<BackupException>(() =>
                    ManifestSerializer.Read("m", ManifestSerializer.Write(TestManifests.Full(7), null), Key)
                )
                .Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void A_key_is_32_bytes_in_raw_hexadecimal_or_base64_form()
    {
        var bytes = Enumerable.Range(0, 32).Select(i => (byte)i).ToArray();
        var ids = new[]
        {
            bytes,
            Encoding.ASCII.GetBytes(Convert.ToHexString(bytes) + "\n"),
            Encoding.ASCII.GetBytes(Convert.ToBase64String(bytes)),
        }.Select(file => BackupKey.TryParse(file)!.Id);
        Assert.Single(ids.Distinct());
        Assert.Null(BackupKey.TryParse(bytes[..31]));
        Assert.Null(BackupKey.TryParse(Encoding.ASCII.GetBytes("secret")));
    }

    static string Fail(byte[] part, BackupKey? key, string backup, int number) =>
        Assert.Throws<BackupException>(() => Decode(part, key, backup, number)).Message;

    static byte[] Encode(byte[] plain, BackupKey? key)
    {
        using var encoder = new PartEncoder(key?.DataKeys.ForWriting(), "a");
        foreach (var piece in plain.Chunk(100_000))
            Assert.True(encoder.Add(piece).IsEmpty);
        return encoder.Finish(1);
    }

    static byte[] Decode(byte[] part, BackupKey? key, string backup, int number) =>
        PartCodec.Decode(part, key?.DataKeys.ForWriting(), backup, number).Memory.ToArray();
}
