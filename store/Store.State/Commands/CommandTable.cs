using Store.Protocol.Replicated;
using Store.State.Views;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Commands;

/// <summary>
/// Lists every operation of the replicated log. To add one, declare it in replicated.proto and add a
/// <see cref="CommandType"/> to the rows of its feature. Only the formatters of log messages also list the types.
/// </summary>
public static class CommandTable
{
    internal static IReadOnlyList<CommandType> Rows { get; } =
    [
        .. KeyCommands.Rows,
        .. HistoryCommands.Rows,
        .. LeaseCommands.Rows,
        .. AuthCommands.Rows,
        .. ClusterCommands.Rows,
        .. TenantCommands.Rows,
        .. LinkCommands.Rows,
    ];

    static readonly CommandType?[] ByFieldNumber = IndexRows();

    /// <summary>
    /// Returns why this member must not propose a command: <c>UnknownMethod</c> if it is above the cluster's feature
    /// level, or <c>NoSpace</c> if it adds data to a full disk, where even its log entry would use up the reserve.
    /// </summary>
    public static StoreError CheckProposal(StateView view, Command command) =>
        CheckProposal(view, command, TypeOf(command));

    internal static StoreError CheckProposal(StateView view, Command command, CommandType type) =>
        type.FeatureLevel > view.Cluster.FeatureLevel ? StoreError.UnknownMethod
        : view.Cluster.IsDiskFull && type.QuotaCost(command) > 0 ? StoreError.NoSpace
        : StoreError.None;

    /// <summary>Returns the row of an operation, or <c>null</c> if this software version does not have it.</summary>
    internal static CommandType? Find(Operation operation) =>
        (uint)operation < ByFieldNumber.Length ? ByFieldNumber[(int)operation] : null;

    /// <summary>Returns the row of a command that this member has built.</summary>
    internal static CommandType TypeOf(Command command) =>
        Find(command.OperationCase)
        ?? throw new Raft.InvariantException($"the command table has no row for {command.OperationCase}");

    static CommandType?[] IndexRows()
    {
        var index = new CommandType?[Rows.Max(row => (int)row.Operation) + 1];
        foreach (var row in Rows)
            index[(int)row.Operation] = row;
        return index;
    }
}
