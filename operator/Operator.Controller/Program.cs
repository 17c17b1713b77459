using Operator.Controller;

return await OperatorCommand.RunAsync(args);
