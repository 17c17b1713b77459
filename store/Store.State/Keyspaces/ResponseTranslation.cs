using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;

namespace Store.State.Keyspaces;

/// <summary>
/// Rewrites the keys and lease IDs of a response to the client's form, in place. Range and watch responses that are
/// encoded directly from rows use <see cref="Keyspace.WriteForClient"/> instead.
/// </summary>
public static class ResponseTranslation
{
    public static void TranslateResponse(this Keyspace keyspace, IMessage? response)
    {
        if (keyspace.IsIdentity)
            return;
        switch (response)
        {
            case KeyValue keyValue:
                (keyValue.Key, keyValue.Lease) = (keyspace.ToClient(keyValue.Key), keyspace.Lease(keyValue.Lease));
                break;
            case PutResponse put:
                keyspace.TranslateResponse(put.PrevKv);
                break;
            case RangeResponse range:
                TranslateAll(keyspace, range.Kvs);
                break;
            case DeleteRangeResponse delete:
                TranslateAll(keyspace, delete.PrevKvs);
                break;
            case TxnResponse txn:
                TranslateAll(keyspace, txn.Responses);
                break;
            case ResponseOp op:
                keyspace.TranslateResponse(
                    op.ResponseRange ?? op.ResponsePut ?? op.ResponseDeleteRange ?? (IMessage?)op.ResponseTxn
                );
                break;
            case not null:
                TranslateLease(keyspace, response);
                TranslateConcurrency(keyspace, response);
                TranslateHistory(keyspace, response);
                break;
        }
    }

    static void TranslateAll(Keyspace keyspace, IEnumerable<IMessage> messages)
    {
        foreach (var message in messages)
            keyspace.TranslateResponse(message);
    }

    static void TranslateLease(Keyspace keyspace, IMessage response)
    {
        switch (response)
        {
            case LeaseGrantResponse grant:
                grant.ID = keyspace.Lease(grant.ID);
                break;
            case LeaseKeepAliveResponse keepAlive:
                keepAlive.ID = keyspace.Lease(keepAlive.ID);
                break;
            case LeaseTimeToLiveResponse timeToLive:
                timeToLive.ID = keyspace.Lease(timeToLive.ID);
                for (var i = 0; i < timeToLive.Keys.Count; i++)
                    timeToLive.Keys[i] = keyspace.ToClient(timeToLive.Keys[i]);
                break;
            case LeaseLeasesResponse list:
                foreach (var lease in list.Leases)
                    lease.ID = keyspace.Lease(lease.ID);
                break;
        }
    }

    static void TranslateConcurrency(Keyspace keyspace, IMessage response)
    {
        switch (response)
        {
            case LockResponse taken:
                taken.Key = keyspace.ToClient(taken.Key);
                break;
            case CampaignResponse { Leader: { } leader }:
                (leader.Name, leader.Key) = (keyspace.ToClient(leader.Name), keyspace.ToClient(leader.Key));
                leader.Lease = keyspace.Lease(leader.Lease);
                break;
            case LeaderResponse leader:
                keyspace.TranslateResponse(leader.Kv);
                break;
        }
    }

    static void TranslateHistory(Keyspace keyspace, IMessage response)
    {
        switch (response)
        {
            case Change change:
                change.Key = keyspace.ToClient(change.Key);
                change.Position?.Number += keyspace.PositionOffset(change.Position.Revision);
                keyspace.TranslateResponse(change.Before);
                keyspace.TranslateResponse(change.After);
                break;
            case ChangesResponse changes:
                TranslateAll(keyspace, changes.Changes);
                break;
            case DifferenceResponse difference:
                TranslateAll(keyspace, difference.Changes);
                break;
            case ContentResponse content:
                TranslateAll(keyspace, content.Kvs);
                break;
            case ActivityResponse activity:
                foreach (var group in activity.Groups)
                {
                    group.Prefix = keyspace.ToClient(group.Prefix);
                    foreach (var member in group.Members)
                        member.Key = keyspace.ToClient(member.Key);
                }
                break;
            case SearchResponse search:
                search.NextKey = keyspace.ToClient(search.NextKey);
                foreach (var found in search.Keys)
                    found.Key = keyspace.ToClient(found.Key);
                break;
            case UsageResponse usage:
                foreach (var entry in usage.Entries)
                    entry.Prefix = keyspace.ToClient(entry.Prefix);
                break;
            case RestoreResponse restore:
                TranslateAll(keyspace, restore.Changes.Concat(restore.Kept));
                break;
        }
    }
}
