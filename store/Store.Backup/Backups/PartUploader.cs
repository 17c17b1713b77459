using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Backups;

/// <summary>Uploads the parts of one backup in parallel. Adding a part waits while too many are in flight.</summary>
sealed class PartUploader(IBackupTarget target, Manifest draft, CancellationToken cancellationToken) : IAsyncDisposable
{
    const int MaxUploads = 4;

    readonly CancellationTokenSource stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    readonly List<Task<Part>> parts = [];

    public int Count => parts.Count;

    /// <summary>The last part of a backup in the log, which is stored with the manifest.</summary>
    public byte[] Inline { get; private set; } = [];

    /// <param name="buffer">The owner of the bytes, which is disposed when they have been stored.</param>
    public async Task AddAsync(ReadOnlyMemory<byte> stored, int plainBytes, bool isLast, IDisposable? buffer = null)
    {
        if (parts.Count >= MaxUploads)
            await parts[^MaxUploads];
        var (name, token) = (NameOf(parts.Count), stopping.Token);
        parts.Add(
            Task.Run(
                async () =>
                {
                    var part = StoredPart.Describe(stored.Span, plainBytes);
                    if (isLast && draft.IsInLog)
                        Inline = stored.ToArray();
                    else
                        await target.PutAsync(name, stored, token);
                    buffer?.Dispose();
                    return part;
                },
                token
            )
        );
    }

    public Task<Part[]> FinishAsync() => Task.WhenAll(parts);

    /// <summary>
    /// Deletes the parts of a backup that will not be published, so that repeated failures do not fill the target.
    /// </summary>
    public async Task AbandonAsync()
    {
        await StopAsync();
        var uploaded = parts
            .Take(parts.Count - (Inline is [] ? 0 : 1))
            .Index()
            .Where(each => each.Item.IsCompletedSuccessfully);
        try
        {
            foreach (var (number, _) in uploaded)
                await target.DeleteAsync(NameOf(number), cancellationToken);
        }
        catch (BackupException)
        {
            // Garbage collection removes the rest.
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        stopping.Dispose();
    }

    async Task StopAsync()
    {
        await stopping.CancelAsync();
        await ((Task)FinishAsync()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    string NameOf(int number) => BackupName.ForPart(draft.DirectoryPath, draft.Id, number);
}
