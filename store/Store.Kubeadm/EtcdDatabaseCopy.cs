using Store.Backup.Backups;
using Store.Backup.Members;
using Store.Client;
using Store.Migrate;
using Store.Protocol.Backup;
using Store.State.EtcdFormat;
using Store.Storage.Bolt;
using Store.Storage.Files;
using Store.Storage.Import;

namespace Store.Kubeadm;

/// <summary>
/// Writes etcd's database from a running member, as described in <see cref="PrecopiedBackend"/>. Only
/// <see cref="FinishAsync"/> needs a read-only member, and its duration does not depend on the size of the data.
/// </summary>
sealed class EtcdDatabaseCopy : IDisposable
{
    const int BufferBytes = 1 << 20;

    readonly LocalMember member;
    readonly string download;
    readonly FileStream database;
    readonly BoltWriter writer;
    CopyHeader? copied;

    /// <param name="directory">The directory for temporary files, on the disk of etcd's data directory.</param>
    public EtcdDatabaseCopy(MemberOptions source, string directory)
    {
        download = Path.Combine(directory, "download.db");
        database = PrivateFile.Create(Path.Combine(directory, "etcd.db"), BufferBytes);
        writer = new BoltWriter(database);
        member = new LocalMember(source);
    }

    public long SizeBytes => database.Length;

    /// <summary>The revision up to which the rows have been copied.</summary>
    public long Revision => copied?.Revision ?? 0;

    /// <summary>Copies all rows, and saves the other data as the snapshot that etcdutl must restore.</summary>
    public async Task StartAsync(string snapshot, CancellationToken cancellation)
    {
        using var full = await AppendAsync(cancellation);
        await SnapshotImage.SaveAsync(PrecopiedBackend.WithoutRows(full.Buckets), snapshot);
    }

    public async Task CatchUpAsync(CancellationToken cancellation) => (await AppendAsync(cancellation)).Dispose();

    /// <summary>Copies the last changes, and replaces the database that etcdutl has restored.</summary>
    public async Task FinishAsync(string dataDirectory, CancellationToken cancellation)
    {
        var target = Path.Combine(dataDirectory, "member", "snap", "db");
        using var last = await AppendAsync(cancellation);
        using var restored = SnapshotArchive.Open(target, HashCheck.Skipped);
        foreach (var bucket in PrecopiedBackend.Remainder(restored.Buckets, last.Buckets))
            writer.Append(bucket.Name, bucket.Pairs);
        writer.Finish();
        database.Flush(flushToDisk: true);
        Disk.Rename(database.Name, target);
    }

    public void Dispose()
    {
        member.Dispose();
        File.Delete(download);
        File.Delete(database.Name);
        database.Dispose();
    }

    /// <summary>Appends the rows that are missing, and returns the backup that contained them.</summary>
    async Task<SnapshotArchive> AppendAsync(CancellationToken cancellation)
    {
        var header = await DownloadAsync(cancellation);
        var backup = SnapshotArchive.Open(download, HashCheck.Required);
        try
        {
            var rows = PrecopiedBackend.Rows(backup.Read, after: Revision);
            writer.Append(rows.Name, rows.Pairs);
            database.Flush(flushToDisk: true);
            copied = header;
            return backup;
        }
        catch
        {
            backup.Dispose();
            throw;
        }
    }

    async Task<CopyHeader> DownloadAsync(CancellationToken cancellation)
    {
        using var stream = await member.CopyAsync(
            new() { AfterRevision = Revision, Full = copied is null },
            cancellation
        );
        if (stream is null || copied is not null && stream.Header.AfterChecksum != copied.Checksum)
            throw new MigrationException($"the member no longer has the changes since revision {Revision}");
        await using var file = PrivateFile.Create(download, BufferBytes);
        await foreach (var (_, blob) in stream.Content)
            await file.WriteAsync(blob, cancellation);
        return stream.Header;
    }
}
