using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State;

namespace Testing.State;

/// <summary>Helper methods for tests of users and roles.</summary>
public static class AuthMachine
{
    public static StoreError AddUser(this Machine machine, string name, params string[] roles)
    {
        var error = machine
            .Run(
                new()
                {
                    UserAdd = new() { Name = name, Hash = Machine.Text("hash of " + name) },
                }
            )
            .Error;
        foreach (var role in roles)
            machine.GrantRole(name, role);
        return error;
    }

    public static StoreError GrantRole(this Machine machine, string user, string role) =>
        machine
            .Run(
                new()
                {
                    UserGrantRole = new() { User = user, Role = role },
                }
            )
            .Error;

    public static StoreError AddRole(this Machine machine, string name) =>
        machine.Run(new() { RoleAdd = new() { Name = name } }).Error;

    public static StoreError GrantPermission(
        this Machine machine,
        string role,
        Permission.Types.Type type,
        string key,
        string end = ""
    ) =>
        machine
            .Run(
                new()
                {
                    RoleGrantPermission = new()
                    {
                        Name = role,
                        Perm = new()
                        {
                            PermType = type,
                            Key = Machine.Text(key),
                            RangeEnd = Machine.Text(end),
                        },
                    },
                }
            )
            .Error;

    /// <summary>
    /// Creates a state machine with authentication enabled and three users: root, "reader" and "writer". The user
    /// "reader" can read the range [a, c), and "writer" can write to the same range.
    /// </summary>
    public static Machine CreateWithAuth()
    {
        var machine = new Machine();
        machine.AddUser("root", "root");
        machine.AddRole("reads");
        machine.AddRole("writes");
        machine.GrantPermission("reads", Permission.Types.Type.Read, "a", "c");
        machine.GrantPermission("writes", Permission.Types.Type.Write, "a", "c");
        machine.AddUser("reader", "reads");
        machine.AddUser("writer", "writes");
        machine.Run(new() { AuthEnable = new() });
        return machine;
    }

    /// <summary>Runs the command as the user at the current auth revision.</summary>
    public static StoreError RunAs(this Machine machine, string user, Command command)
    {
        command.Username = user;
        command.AuthRevision = user.Length == 0 ? 0 : machine.View.Auth.Revision;
        return machine.Run(command).Error;
    }

    public static RequestOp Put(string key, bool prevKv = false, long lease = 0) =>
        new()
        {
            RequestPut = new()
            {
                Key = Machine.Text(key),
                PrevKv = prevKv,
                Lease = lease,
            },
        };

    public static RequestOp Get(string key) => new() { RequestRange = new() { Key = Machine.Text(key) } };
}
