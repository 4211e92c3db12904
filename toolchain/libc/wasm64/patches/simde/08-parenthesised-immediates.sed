# An immediate operand of a macro may be an expression.
s/([( ])imm8( [-+*&|<>])/\1(imm8)\2/g
