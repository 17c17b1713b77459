using System.Buffers.Binary;
using Google.Protobuf;
using Store.Protocol.Authpb;

namespace Store.State;

/// <summary>
/// Restores users, roles and permissions from an etcd backend. Throws <see cref="BackendFormatException"/> on invalid
/// data.
/// </summary>
static class AuthRestore
{
    public static void Run(Func<string, IEnumerable<BackendPair>> read, AppliedBatch batch)
    {
        var (enabled, revision) = (false, AuthView.Initial.Revision);
        foreach (var (key, value) in read(BackendKeys.Auth))
        {
            // Reject a malformed value. Treating it as false would restore the cluster with authentication disabled.
            if (key.Span.SequenceEqual(BackendKeys.AuthEnabled))
                enabled = value.Span is [0 or 1]
                    ? value.Span[0] == 1
                    : throw BackendRows.Malformed(BackendKeys.Auth, key.Span);
            else if (key.Span.SequenceEqual(BackendKeys.AuthRevision))
                revision =
                    BinaryPrimitives.TryReadUInt64BigEndian(value.Span, out var number)
                    && value.Length == sizeof(ulong)
                    && number <= BackendRows.MaxRevision
                        ? number
                        : throw BackendRows.Malformed(BackendKeys.Auth, key.Span);
        }
        var users = read(BackendKeys.AuthUsers)
            .Select(pair => AuthUser.FromMessage(Parse(User.Parser, pair.Value), revision))
            .ToList();
        var roles = read(BackendKeys.AuthRoles)
            .Select(pair => AuthRole.FromMessage(Parse(Role.Parser, pair.Value)))
            .ToList();
        var view = AuthView.Initial with { Enabled = enabled, Revision = revision, EnabledSince = revision };
        if (!enabled && users.Count == 0 && roles.Count == 0 && view.Revision == AuthView.Initial.Revision)
            return;
        foreach (var user in users)
            batch.Put(Table.Meta, MetaKeys.User(user.Name), user.Encode());
        foreach (var role in roles)
            batch.Put(Table.Meta, MetaKeys.Role(role.Name), role.Encode());
        batch.Put(Table.Meta, MetaKeys.Auth, AuthTable.Encode(view));
    }

    static TMessage Parse<TMessage>(MessageParser<TMessage> parser, ReadOnlyMemory<byte> value)
        where TMessage : IMessage<TMessage>
    {
        try
        {
            return parser.ParseFrom(value.Span);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new BackendFormatException(
                $"a row in the auth buckets is not a valid {typeof(TMessage).Name}: {e.Message}"
            );
        }
    }
}
