using System.Runtime.InteropServices;
using Google.Protobuf;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.State.History;

namespace Store.Kubernetes.Undo;

/// <summary>
/// Briefly stores a value under an object's key, so that the API server can read it at that revision. The same
/// transaction writes an undo record with the previous state, from which a later run rolls back an interrupted write.
/// A lease cannot replace the record, because it cannot bring back a live value and any update detaches it.
/// </summary>
sealed class TemporaryWrites(IObjectStorage connection)
{
    const string Records = InternalKeys.UndoRecords;

    static readonly TimeSpan SignalDelay = TimeSpan.FromSeconds(10);

    /// <summary>Writes a value, rolls it back, and returns the revision at which it was stored.</summary>
    /// <exception cref="ConfigurationException">Another client changed the object.</exception>
    public async Task<long> WriteAsync(KubernetesKey key, ByteString value)
    {
        var stored = ObjectHistory.BytesOf(key);
        var record = RecordKey(key);
        var previous = await GetAsync(stored) ?? new() { Key = stored };
        var finished = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using PosixSignalRegistration interrupt = Defer(PosixSignal.SIGINT, finished.Task),
            terminate = Defer(PosixSignal.SIGTERM, finished.Task),
            hangup = Defer(PosixSignal.SIGHUP, finished.Task);
        try
        {
            var response = await connection.TxnAsync(
                new()
                {
                    Compare = { HasRevision(stored, previous.ModRevision), HasRevision(record, 0) },
                    Success = { Put(stored, value), Put(record, previous.ToByteString()) },
                }
            );
            if (!response.Succeeded)
                throw new ConfigurationException("another client is changing it");
            await RollBackAsync(key, isRecent: true);
            return response.Header.Revision;
        }
        finally
        {
            finished.SetResult();
        }
    }

    /// <summary>Rolls back the writes that an interrupted restore left behind.</summary>
    /// <exception cref="ConfigurationException">Another client has changed such an object since.</exception>
    public async Task RecoverAsync(string prefix, CancellationToken cancellation)
    {
        var start = ByteString.CopyFromUtf8(prefix + Records);
        var request = new RangeRequest
        {
            Key = start,
            RangeEnd = KeySelection.PrefixEnd(start),
            KeysOnly = true,
        };
        foreach (var record in (await connection.RangeAsync(request, cancellation)).Kvs)
        {
            var name = Uri.UnescapeDataString(record.Key.ToStringUtf8()[(prefix + Records).Length..]);
            if (KubernetesKey.Under(prefix, prefix + name) is { } key)
                await new TemporaryWrites(await connection.ForWritesAsync()).RollBackAsync(key, isRecent: false);
        }
    }

    /// <summary>
    /// Decides whether to put the previous state back, and whether another client's write is affected.
    /// </summary>
    /// <param name="previous">The state before the write. Its revisions are 0 if the key did not exist.</param>
    /// <param name="written">The revision of the temporary write.</param>
    /// <param name="isRecent">Whether the write has just happened, so that only a watcher can have reacted.</param>
    internal static (bool RollsBack, bool IsConflict) Decide(
        KeyValue previous,
        long written,
        KeyValue? current,
        bool isRecent
    )
    {
        var existed = previous.ModRevision != 0;
        if (current is null)
            return (isRecent && existed, false);
        if (current.ModRevision == written)
            return (true, false);
        var derivesFromWrite = current.CreateRevision <= written;
        return isRecent ? (derivesFromWrite, existed) : (false, derivesFromWrite);
    }

    async Task RollBackAsync(KubernetesKey key, bool isRecent)
    {
        var stored = ObjectHistory.BytesOf(key);
        for (var attempt = 0; await GetAsync(RecordKey(key)) is { } record; attempt++)
        {
            if (attempt == Retries.ConflictAttempts)
                throw new ConfigurationException($"cannot remove the temporary value of {ObjectText.Title(key)}");
            var previous = KeyValue.Parser.ParseFrom(record.Value);
            var current = await GetAsync(stored);
            var (rollsBack, isConflict) = Decide(previous, record.ModRevision, current, isRecent);
            var request = new TxnRequest
            {
                Compare =
                {
                    HasRevision(stored, current?.ModRevision ?? 0),
                    HasRevision(record.Key, record.ModRevision),
                },
                Success = { Delete(record.Key) },
            };
            if (rollsBack)
                request.Success.Add(previous.ModRevision == 0 ? Delete(stored) : Put(stored, previous.Value));
            if (!(await connection.TxnAsync(request)).Succeeded)
                continue;
            if (!isConflict)
                return;
            throw new ConfigurationException(
                $"another client changed {ObjectText.Title(key)} while it held an old value for decryption, and that"
                    + $" change was {(rollsBack ? "reverted" : "kept")}; check the object, and run the command again"
            );
        }
    }

    async Task<KeyValue?> GetAsync(ByteString key) =>
        (await connection.RangeAsync(new() { Key = key }, CancellationToken.None)).Kvs.FirstOrDefault();

    /// <summary>Delays a signal's default action, which takes place when its handlers have returned.</summary>
    static PosixSignalRegistration Defer(PosixSignal signal, Task until) =>
        PosixSignalRegistration.Create(signal, _ => SpinWait.SpinUntil(() => until.IsCompleted, SignalDelay));

    /// <summary>The name is escaped, so that the record is not mistaken for an object.</summary>
    public static ByteString RecordKey(KubernetesKey key) =>
        ByteString.CopyFromUtf8(key.Prefix + Records + Uri.EscapeDataString(key.ToString()[key.Prefix.Length..]));

    public static Compare HasRevision(ByteString key, long revision) =>
        new()
        {
            Key = key,
            Target = Compare.Types.CompareTarget.Mod,
            ModRevision = revision,
        };

    public static RequestOp Put(ByteString key, ByteString value) =>
        new()
        {
            RequestPut = new() { Key = key, Value = value },
        };

    static RequestOp Delete(ByteString key) => new() { RequestDeleteRange = new() { Key = key } };
}
