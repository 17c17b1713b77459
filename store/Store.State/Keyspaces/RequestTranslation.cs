using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.V3electionpb;
using Store.Protocol.V3lockpb;

namespace Store.State.Keyspaces;

/// <summary>Rewrites the keys and lease IDs of a client's request to their stored form, in place.</summary>
public static class RequestTranslation
{
    static readonly ByteString LowestKey = ByteString.CopyFrom(0);

    public static void TranslateRequest(this Keyspace keyspace, IMessage? request)
    {
        switch (request)
        {
            case RangeRequest range:
                (range.Key, range.RangeEnd) = keyspace.ToStored(range.Key, range.RangeEnd);
                break;
            case PutRequest put:
                (put.Key, put.Lease) = (keyspace.ToStored(put.Key), keyspace.Lease(put.Lease));
                break;
            case DeleteRangeRequest delete:
                (delete.Key, delete.RangeEnd) = keyspace.ToStored(delete.Key, delete.RangeEnd);
                break;
            case TxnRequest txn:
                TranslateTxn(keyspace, txn);
                break;
            case WatchRequest { CreateRequest: { } watch }:
                var key = watch.Key.IsEmpty ? LowestKey : watch.Key;
                (watch.Key, watch.RangeEnd) = keyspace.ToStored(key, watch.RangeEnd);
                break;
            default:
                TranslateLease(keyspace, request);
                TranslateConcurrency(keyspace, request);
                TranslateHistory(keyspace, request);
                break;
        }
    }

    static void TranslateTxn(Keyspace keyspace, TxnRequest txn)
    {
        // Indexing avoids allocating enumerators for every write of an API server.
        for (var i = 0; i < txn.Compare.Count; i++)
        {
            var compare = txn.Compare[i];
            (compare.Key, compare.RangeEnd) = keyspace.ToStored(compare.Key, compare.RangeEnd);
            if (compare.Target == Compare.Types.CompareTarget.Lease)
                compare.LeaseMask = keyspace.LeaseMask;
        }
        for (var i = 0; i < txn.Success.Count; i++)
            keyspace.TranslateRequest(RequestOf(txn.Success[i]));
        for (var i = 0; i < txn.Failure.Count; i++)
            keyspace.TranslateRequest(RequestOf(txn.Failure[i]));
    }

    static IMessage? RequestOf(RequestOp operation) =>
        operation.RequestRange
        ?? operation.RequestPut
        ?? operation.RequestDeleteRange
        ?? (IMessage?)operation.RequestTxn;

    static void TranslateLease(Keyspace keyspace, IMessage? request)
    {
        switch (request)
        {
            case LeaseGrantRequest grant:
                grant.ID = keyspace.Lease(grant.ID);
                break;
            case LeaseRevokeRequest revoke:
                revoke.ID = keyspace.Lease(revoke.ID);
                break;
            case LeaseKeepAliveRequest keepAlive:
                keepAlive.ID = keyspace.Lease(keepAlive.ID);
                break;
            case LeaseTimeToLiveRequest timeToLive:
                timeToLive.ID = keyspace.Lease(timeToLive.ID);
                break;
        }
    }

    static void TranslateConcurrency(Keyspace keyspace, IMessage? request)
    {
        switch (request)
        {
            case LockRequest take:
                (take.Name, take.Lease) = (keyspace.ToStoredPrefix(take.Name), keyspace.Lease(take.Lease));
                break;
            case UnlockRequest unlock:
                unlock.Key = keyspace.ToStored(unlock.Key);
                break;
            case CampaignRequest campaign:
                (campaign.Name, campaign.Lease) = (
                    keyspace.ToStoredPrefix(campaign.Name),
                    keyspace.Lease(campaign.Lease)
                );
                break;
            case LeaderRequest leader:
                leader.Name = keyspace.ToStoredPrefix(leader.Name);
                break;
            case ProclaimRequest proclaim:
                TranslateLeader(keyspace, proclaim.Leader);
                break;
            case ResignRequest resign:
                TranslateLeader(keyspace, resign.Leader);
                break;
        }
    }

    static void TranslateLeader(Keyspace keyspace, LeaderKey leader) =>
        (leader.Name, leader.Key, leader.Lease) = (
            keyspace.ToStoredPrefix(leader.Name),
            keyspace.ToStored(leader.Key),
            keyspace.Lease(leader.Lease)
        );

    static void TranslateHistory(Keyspace keyspace, IMessage? request)
    {
        switch (request)
        {
            case ChangesRequest changes:
                (changes.Key, changes.RangeEnd) = keyspace.ToStored(changes.Key, changes.RangeEnd);
                if (changes.Before is { Number: > 0 } before)
                    before.Number = Math.Clamp(
                        before.Number - keyspace.PositionOffset(before.Revision),
                        0,
                        int.MaxValue
                    );
                break;
            case DifferenceRequest difference:
                (difference.Key, difference.RangeEnd) = keyspace.ToStored(difference.Key, difference.RangeEnd);
                break;
            case ContentRequest content:
                (content.Key, content.RangeEnd) = keyspace.ToStored(content.Key, content.RangeEnd);
                break;
            case TimelineRequest timeline:
                (timeline.Key, timeline.RangeEnd) = keyspace.ToStored(timeline.Key, timeline.RangeEnd);
                break;
            case ActivityRequest activity:
                (activity.Key, activity.RangeEnd) = keyspace.ToStored(activity.Key, activity.RangeEnd);
                break;
            case SearchRequest search:
                (search.Key, search.RangeEnd) = keyspace.ToStored(search.Key, search.RangeEnd);
                break;
            case UsageRequest usage:
                (usage.Key, usage.RangeEnd) = keyspace.ToStored(usage.Key, usage.RangeEnd);
                break;
            case RestoreRequest restore:
                (restore.Key, restore.RangeEnd) = keyspace.ToStored(restore.Key, restore.RangeEnd);
                break;
        }
    }
}
