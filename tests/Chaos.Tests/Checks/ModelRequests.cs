using Google.Protobuf;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Testing.Model;

namespace Chaos.Tests;

/// <summary>Connects the messages of a history with the reference model.</summary>
static class ModelRequests
{
    extension(ModelStore model)
    {
        /// <summary>Returns the response, or <c>null</c> if the model rejects the request.</summary>
        public IMessage? Execute(IMessage request) =>
            request switch
            {
                RangeRequest range => model.Range(range).Response,
                PutRequest put => model.Put(put).Response,
                DeleteRangeRequest delete => model.Delete(delete).Response,
                TxnRequest txn => model.Txn(txn).Response,
                RestoreRequest restore => Restore(model, restore),
                _ => throw new ArgumentException($"The model has no {request.Descriptor.Name}.", nameof(request)),
            };

        /// <summary>Returns the events after one revision and up to another.</summary>
        public IEnumerable<Event> EventsBetween(long after, long through, bool withPrevious = false) =>
            model
                .Events.Skip(model.Events.CountWhile(change => change.Revision <= after))
                .TakeWhile(change => change.Revision <= through)
                .Select(change => new Event
                {
                    Type = change.IsDelete ? Event.Types.EventType.Delete : Event.Types.EventType.Put,
                    Kv = change.KeyValue,
                    PrevKv = withPrevious ? change.Previous : null,
                });
    }

    /// <summary>Returns a copy without headers, which contain IDs and terms that the model does not know.</summary>
    public static IMessage? WithoutHeaders(IMessage? response)
    {
        var copy = response?.Descriptor.Parser.ParseFrom(response.ToByteArray());
        ClearHeaders(copy);
        return copy;
    }

    static void ClearHeaders(IMessage? response)
    {
        response?.Descriptor.FindFieldByName("header").Accessor.Clear(response);
        foreach (var each in (response as TxnResponse)?.Responses ?? [])
            ClearHeaders((IMessage)ResponseOp.Descriptor.Fields[(int)each.ResponseCase].Accessor.GetValue(each));
    }

    /// <summary>Follows the rules in store/docs/history.md.</summary>
    static RestoreResponse Restore(ModelStore model, RestoreRequest restore)
    {
        var (old, current) = (model.At(restore.To.Revision), model.Live);
        var keys = old.Keys.Union(current.Keys).Where(key => ModelStore.InRange(key, restore.Key, restore.RangeEnd));
        model.Revision++;
        foreach (var key in keys.Order(StringComparer.Ordinal))
        {
            var (before, now) = (old.GetValueOrDefault(key), current.GetValueOrDefault(key));
            if (before is { Lease: not 0 } || now is { Lease: not 0 } || before?.Value == now?.Value)
                continue;
            if (before is not null)
                model.Set(new() { Key = before.Key, Value = before.Value });
            else if (restore.DeleteNew)
                model.Remove(key);
        }
        return new();
    }
}
