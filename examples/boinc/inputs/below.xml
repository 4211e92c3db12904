<task>
    <size>200</size>
    <probability>0.58</probability>
    <trials>10000</trials>
    <seed>1</seed>
</task>
