using System.Diagnostics;
using System.Security.Cryptography;
using System.Text.Json.Nodes;

namespace Benchmarks;

/// <summary>Backs up a member with the programs that an administrator uses. Each method describes its result.</summary>
sealed class Backups(MemberProcess member, CancellationToken stop)
{
    const int DiscardBytes = 64 << 20;

    /// <summary>
    /// The disk space that the agent needs per byte in use. It covers the padding in etcd's file format and the
    /// compressed backup.
    /// </summary>
    const double AgentSpaceFactor = 1.6;

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Runs <c>etcdctl snapshot save</c> and verifies the hash of the file. The file is hashed and freed while it is
    /// being written, so it can be larger than the disk.
    /// </summary>
    public async Task<string> SaveSnapshotAsync()
    {
        var path = Path.Combine(member.DirectoryPath, "snapshot.db");
        await using var file = new FileStream(
            path + ".part",
            FileMode.Create,
            FileAccess.ReadWrite,
            FileShare.ReadWrite
        );
        var started = Stopwatch.GetTimestamp();
        string[] arguments = ["--endpoints", member.ClientUrl, "snapshot", "save", path];
        var saving = Shell.RunAsync(Binaries.Etcdctl, arguments, null, TimeSpan.FromHours(6), cancellationToken: stop);
        while (file.Length == 0 && !saving.IsCompleted)
            await Task.Delay(Interval, stop);
        var firstByte = Stopwatch.GetElapsedTime(started);
        var hash = await HashAsync(file, saving);
        (await saving).Succeeded();
        File.Delete(path);
        var expected = new byte[hash.Length];
        await file.ReadExactlyAsync(expected, stop);
        return hash.SequenceEqual(expected)
            ? $"{file.Length / 1e9:N1} GB, first byte after {firstByte.TotalSeconds:N0} s"
            : throw new IOException("The hash at the end of the snapshot does not match its content.");
    }

    /// <summary>Hashes a growing file up to the hash at its end.</summary>
    async Task<byte[]> HashAsync(FileStream file, Task writing)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var (buffer, discarded) = (new byte[1 << 20], 0L);
        while (true)
        {
            var isComplete = writing.IsCompleted;
            var count = (int)Math.Min(buffer.Length, file.Length - SHA256.HashSizeInBytes - file.Position);
            if (count <= 0 && isComplete)
                return hash.GetHashAndReset();
            if (count < buffer.Length && !isComplete)
            {
                await Task.Delay(Interval, stop);
                continue;
            }
            await file.ReadExactlyAsync(buffer.AsMemory(0, count), stop);
            hash.AppendData(buffer, 0, count);
            if (file.Position - discarded >= DiscardBytes)
                FileSpace.Discard(file.SafeFileHandle, discarded = file.Position);
        }
    }

    /// <summary>
    /// Runs <c>store agent</c> without a rate limit until it has stored, read back and verified a full backup.
    /// </summary>
    public async Task<string> RunAgentAsync(double gigabytes)
    {
        if (new DriveInfo(member.DirectoryPath).AvailableFreeSpace < gigabytes * 1e9 * AgentSpaceFactor)
            return $"skipped: needs {gigabytes * AgentSpaceFactor:N0} GB of free disk space";
        var agent = new BackupAgent(member, null, "--full-rate-limit=0", "--verification-interval=0s");
        try
        {
            await using (agent)
                return await WaitForFullBackupAsync(agent.Process, agent.ScratchDirectory);
        }
        finally
        {
            Directory.Delete(agent.Process.DirectoryPath, recursive: true);
        }
    }

    async Task<string> WaitForFullBackupAsync(MemberProcess agent, string scratch)
    {
        await agent.WaitUntilListeningAsync(stop);
        using var http = new HttpClient { BaseAddress = new(agent.ClientUrl) };
        for (var peakScratch = 0L; ; await Task.Delay(10 * Interval, stop))
        {
            peakScratch = Math.Max(peakScratch, FileSpace.BytesIn(scratch));
            var status = JsonNode.Parse(await http.GetStringAsync("/status", stop))!;
            if (status["lastFailure"] is { } failure)
                throw new IOException($"The backup failed: {failure["message"]}");
            if (status["lastFull"] is { } full)
                return $"{(long)full["bytes"]! / 1e9:N1} GB stored in {(long)full["storedBytes"]! / 1e9:N1} GB;"
                    + $" agent: {peakScratch / 1e9:N1} GB of scratch space, {agent.Cpu().TotalSeconds:N0} s of CPU,"
                    + $" {agent.PeakResidentBytes() >> 20:N0} MiB";
        }
    }
}
