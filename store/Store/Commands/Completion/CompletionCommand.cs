using System.CommandLine;

namespace Store.Commands.Completion;

/// <summary>`store completion`: shell completion from the command tree.</summary>
static class CompletionCommand
{
    const string Bash = """
        _store() { mapfile -t COMPREPLY < <("$1" __complete -- "${COMP_LINE:0:COMP_POINT}"); }
        complete -o default -F _store store
        """;

    const string Zsh = """
        _store() { compadd -- $("$words[1]" __complete -- "${words[1,CURRENT]}") || _files; }
        compdef _store store
        """;

    const string Fish = "complete -c store -a '(store __complete -- (commandline -cp))'";

    public static Command Create() =>
        new("completion", "Print a script for shell completion.")
        {
            Script("bash", "source <(store completion bash)", Bash),
            Script("zsh", "source <(store completion zsh)", Zsh),
            Script("fish", "store completion fish | source", Fish),
        };

    /// <summary>The hidden command that the scripts call with the line up to the cursor.</summary>
    public static Command CreateHandler()
    {
        var line = new Argument<string>("LINE");
        var command = new Command("__complete") { Hidden = true, Arguments = { line } };
        command.SetAction(parsed =>
        {
            var typed = parsed.GetRequiredValue(line).TrimStart().Split(' ', 2).ElementAtOrDefault(1) ?? "";
            var prefix = typed.Split(' ')[^1];
            var candidates = parsed.RootCommandResult.Command.Parse(typed, parsed.Configuration).GetCompletions();
            // Without a dash, flags would crowd out the shell's completion of file names.
            foreach (var word in candidates.Select(candidate => candidate.Label))
                if (word.StartsWith(prefix, StringComparison.Ordinal) && word.StartsWith('-') == prefix.StartsWith('-'))
                    Console.WriteLine(word);
        });
        return command;
    }

    static Command Script(string shell, string usage, string script)
    {
        var command = new Command(shell, $"Load it with `{usage}`.");
        command.SetAction(_ => Console.WriteLine(script));
        return command;
    }
}
