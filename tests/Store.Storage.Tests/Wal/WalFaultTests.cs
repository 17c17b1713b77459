using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Store.Raft;
using Store.Raft.Log;
using Store.Storage.Data;
using Store.Storage.Engine;
using Store.Storage.Files;
using Store.Storage.Wal;
using Xunit;
using static Store.Storage.Tests.WalTestHelpers;

namespace Store.Storage.Tests;

/// <summary>Simulates a full disk and a power loss on dedicated file systems. Mounting them requires root.</summary>
[Tier2]
public sealed partial class WalFaultTests : IDisposable
{
    static readonly WalOptions Options = new() { SegmentBytes = 256 << 10 };

    readonly TemporaryDirectory directory = new();
    readonly string disk;

    public WalFaultTests()
    {
        disk = directory["disk"];
        Directory.CreateDirectory(disk);
    }

    public void Dispose()
    {
        Run("umount", "-l", disk);
        directory.Dispose();
    }

    static bool Run(string program, params string[] arguments)
    {
        try
        {
            using var process = Process.Start(
                new ProcessStartInfo(program, arguments) { RedirectStandardError = true, RedirectStandardOutput = true }
            )!;
            process.StandardError.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0;
        }
        catch (Win32Exception)
        {
            return false;
        }
    }

    string Wal => Path.Combine(disk, "wal");

    /// <summary>Appends entries until a write fails, and returns the last acknowledged index.</summary>
    static ulong AppendUntilRejected(WriteAheadLog log, ulong from, out StorageException rejection)
    {
        for (var i = from; ; i++)
        {
            try
            {
                log.Append(Entry(i, 1, new byte[5000]));
            }
            catch (StorageException e)
            {
                rejection = e;
                return i - 1;
            }
        }
    }

    [Fact]
    public void A_file_that_can_be_rebuilt_does_not_use_up_the_space_that_the_WAL_needs()
    {
        Prerequisite.RequireRoot("Mounting a file system");
        Assert.True(Run("mount", "-t", "tmpfs", "-o", "size=8m", "none", disk));
        var chunk = new byte[100_000];
        var chunks = Enumerable.Repeat((ReadOnlyMemory<byte>)chunk, 30);
        var rejection = Assert.Throws<StorageException>(() => ChunkFile.Write(disk, chunks));
        Assert.Contains("quarter", rejection.Message, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(disk));
    }

    [Fact]
    public void A_full_disk_is_reported_clearly_and_loses_no_acknowledged_entries()
    {
        Prerequisite.RequireRoot("Mounting a file system");
        Assert.True(Run("mount", "-t", "tmpfs", "-o", "size=700k", "none", disk));
        ulong acknowledged;
        using (var log = WriteAheadLog.Open(Wal, Options).Log)
        {
            acknowledged = AppendUntilRejected(log, 1, out var rejection);
            Assert.Contains("No space left on device", rejection.Message, StringComparison.OrdinalIgnoreCase);
            Assert.Contains(Wal, rejection.Message, StringComparison.Ordinal);
            Assert.Contains(
                "rejects further writes",
                Assert.Throws<StorageException>(() => log.Save(CreateHardState(2, 1, 0))).Message,
                StringComparison.Ordinal
            );
        }
        Assert.True(acknowledged > 40);
        Assert.True(Run("mount", "-o", "remount,size=8m", disk));
        using (var log = WriteAheadLog.Open(Wal, Options).Log)
            log.Append(Entry(acknowledged + 1, 1));
        Assert.Equal(new LogIndex(acknowledged + 1), Read(Wal, Options).Entries[^1].Index);
    }

    [Fact]
    public void A_corrupt_WAL_is_replaced_on_a_full_disk()
    {
        Prerequisite.RequireRoot("Mounting a file system");
        Assert.True(Run("mount", "-t", "tmpfs", "-o", "size=256m", "none", disk));
        var owner = new DataOwner(0xc1, new(0xa1));
        var options = new WalOptions { SegmentBytes = DiskLayout.ForPath(disk).SegmentBytes };
        var path = Path.Combine(disk, "data");
        using (var created = DataDirectory.Open(path))
        {
            ReadHardState(created);
            created.Initialize(owner);
            created.Reserves[0].Refill(isBusy: () => false);
        }
        Assert.False(Run("dd", "if=/dev/zero", $"of={disk}/filler", "bs=1M"));

        using var restarted = DataDirectory.Open(path);
        restarted.Quarantine.MoveLog(_ => throw new UnreachableException("the state is empty"), options);

        Assert.True(ReadHardState(restarted).Recovering);

        HardState ReadHardState(DataDirectory data)
        {
            var storage = data.OpenStorage(owner, options, new());
            using (storage.Log)
            using (storage.Engine)
                return storage.Content.HardState;
        }
    }

    /// <summary>
    /// A partially written segment can occupy up to 64 MiB, and the engine needs that disk space to restart.
    /// </summary>
    [Fact]
    public void A_segment_that_does_not_fit_on_the_disk_is_removed()
    {
        using var preparer = new SegmentPreparer(disk);
        File.CreateSymbolicLink(preparer.TemporaryPath, "/dev/full");
        Assert.Throws<StorageException>(() => preparer.Take(1 << 20, out _));
        Assert.Empty(Directory.GetFileSystemEntries(disk));
    }

    /// <summary>Creates and mounts an ext4 file system, and returns the path of its image file.</summary>
    string MountDisk()
    {
        var image = directory["image"];
        using (var file = File.Create(image))
            file.SetLength(32 << 20);
        Prerequisite.RequireRoot("Mounting a file system");
        Assert.True(Run("mkfs.ext4", "-q", image) && Run("mount", "-o", "loop", image, disk));
        return image;
    }

    [Fact]
    public void A_power_loss_preserves_acknowledged_entries_and_the_failed_log_rejects_further_writes()
    {
        var image = MountDisk();
        using (var log = WriteAheadLog.Open(Wal, Options).Log)
        {
            for (ulong i = 1; i <= 100; i++)
                log.Append(Entry(i, 1, new byte[5000]));
            PowerOff(disk);
            Assert.Equal(100UL, AppendUntilRejected(log, 101, out _));
            Assert.Contains(
                "rejects further writes",
                Assert.Throws<StorageException>(() => log.Append(Entry(101, 1))).Message,
                StringComparison.Ordinal
            );
        }
        PowerOn(image);
        Assert.Equal(new LogIndex(100), Read(Wal, Options).Entries[^1].Index);
    }

    /// <summary>At startup, a member immediately acknowledges the entries that it finds in its log.</summary>
    [Fact]
    public void Entries_that_a_killed_process_did_not_sync_are_made_durable_when_the_log_is_reopened()
    {
        var image = MountDisk();
        using (var log = WriteAheadLog.Open(Wal, Options).Log)
            log.Append(Entry(1, 1));
        // Simulate a kill between the write and the sync.
        using (var log = WriteAheadLog.Open(Wal, Options with { Sync = false }).Log)
            log.Append(Entry(2, 1));
        var (reopened, content) = WriteAheadLog.Open(Wal, Options);
        using (reopened)
        {
            Assert.Equal(2, content.Entries.Count);
            PowerOff(disk);
        }
        PowerOn(image);
        Assert.Equal(2, Read(Wal, Options).Entries.Count);
    }

    /// <summary>
    /// Mounts a copy of the disk image. Another mount namespace may still reference the file system that was shut down.
    /// In that case, mounting the original image would reuse the shut-down file system.
    /// </summary>
    void PowerOn(string image)
    {
        Assert.True(Run("umount", disk));
        File.Copy(image, image + ".copy");
        Assert.True(Run("mount", "-o", "loop", image + ".copy", disk));
    }

    /// <summary>
    /// Shuts down the ext4 file system without flushing its journal. Unsynced data is lost, and all later writes fail.
    /// </summary>
    static void PowerOff(string mountPoint)
    {
        var descriptor = LibC.Open(mountPoint, LibC.OpenForReading);
        var withoutFlush = 2u;
        var result = Ioctl(descriptor, 0x8004587d, ref withoutFlush);
        _ = LibC.Close(descriptor);
        Assert.Equal(0, result);
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Ioctl(int file, ulong request, ref uint argument);
}
