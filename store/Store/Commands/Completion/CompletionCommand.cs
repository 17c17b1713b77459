using System.CommandLine;

namespace Store.Commands.Completion;

/// <summary>Implements <c>store completion</c>, which provides shell completion based on the command tree.</summary>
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
        new("completion", "Print a shell completion script.")
        {
            Script("bash", "source <(store completion bash)", Bash),
            Script("zsh", "source <(store completion zsh)", Zsh),
            Script("fish", "store completion fish | source", Fish),
        };

    /// <summary>
    /// Creates the hidden command that the completion scripts call with the command line up to the cursor.
    /// </summary>
    public static Command CreateHandler()
    {
        var line = new Argument<string>("LINE");
        var command = new Command("__complete") { Hidden = true, Arguments = { line } };
        command.SetAction(parsed =>
        {
            var typed = parsed.GetRequiredValue(line).TrimStart().Split(' ', 2).ElementAtOrDefault(1) ?? "";
            var prefix = typed.Split(' ')[^1];
            var candidates = parsed.RootCommandResult.Command.Parse(typed, parsed.Configuration).GetCompletions();
            // Suggest flags only after a dash, so that they do not displace the shell's file name completion.
            foreach (var word in candidates.Select(candidate => candidate.Label))
                if (word.StartsWith(prefix, StringComparison.Ordinal) && word.StartsWith('-') == prefix.StartsWith('-'))
                    Console.WriteLine(word);
        });
        return command;
    }

    static Command Script(string shell, string usage, string script)
    {
        var command = new Command(shell, $"Print the {shell} completion script. Load it with `{usage}`.");
        command.SetAction(_ => Console.WriteLine(script));
        return command;
    }
}
