using Store.Cli.Connections;

namespace Store.Cli.Suggestions;

static class ConnectionCommands
{
    extension(MemberConnection connection)
    {
        /// <summary>Builds commands for the same cluster, user and keyspace.</summary>
        public SuggestedCommands Commands =>
            SuggestedCommands.For(connection.Parsed ?? throw new InvalidOperationException("there is no command line"));
    }
}
