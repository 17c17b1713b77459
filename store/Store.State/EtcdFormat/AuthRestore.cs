using System.Buffers.Binary;
using Google.Protobuf;
using Store.Protocol.Authpb;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>
/// Restores users, roles and permissions from an etcd backend. Throws <see cref="BackendFormatException"/> on invalid
/// data.
/// </summary>
static class AuthRestore
{
    public static AuthView Read(Func<string, IEnumerable<BackendPair>> read)
    {
        var enabled = false;
        var revision = AuthView.Initial.Revision;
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
                    && number <= Revision.MaxValue
                        ? number
                        : throw BackendRows.Malformed(BackendKeys.Auth, key.Span);
        }
        var users = read(BackendKeys.AuthUsers)
            .Select(pair => AuthUser.FromMessage(Parse(User.Parser, pair.Value), revision));
        var roles = read(BackendKeys.AuthRoles).Select(pair => AuthRole.FromMessage(Parse(Role.Parser, pair.Value)));
        return new(
            enabled,
            revision,
            EnabledSince: revision,
            AuthView.Initial.Users.SetItems(users.Select(user => KeyValuePair.Create(user.Name, user))),
            AuthView.Initial.Roles.SetItems(roles.Select(role => KeyValuePair.Create(role.Name, role)))
        );
    }

    /// <summary>Writes the rows that <see cref="AuthTable.Restore"/> reads.</summary>
    public static void Write(AuthView view, AppliedBatch batch)
    {
        if (
            view is { Enabled: false, Users.IsEmpty: true, Roles.IsEmpty: true }
            && view.Revision == AuthView.Initial.Revision
        )
            return;
        foreach (var (key, value) in AuthTable.RowsOf(view))
            batch.Put(Table.Meta, key, value);
        batch.Put(Table.Meta, MetaKeys.Auth, AuthTable.Encode(view));
    }

    public static TMessage Parse<TMessage>(MessageParser<TMessage> parser, ReadOnlyMemory<byte> value)
        where TMessage : IMessage<TMessage>
    {
        try
        {
            return parser.ParseFrom(value.Span);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new BackendFormatException(
                $"a row in the auth or tenant buckets is not a valid {typeof(TMessage).Name}: {e.Message}"
            );
        }
    }
}
